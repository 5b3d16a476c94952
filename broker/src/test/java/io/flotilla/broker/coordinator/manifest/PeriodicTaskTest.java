package io.flotilla.broker.coordinator.manifest;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.model.error.Invariant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {
    @Test
    void aBrokenInvariantInsideAFutureReachesTheLoop() {
        var loop = new SimulatedLoop();
        new PeriodicTask(
                        loop,
                        10,
                        "delete",
                        () -> CompletableFuture.runAsync(() -> Invariant.check(false, "wrong generation"), loop))
                .start();

        assertThatThrownBy(() -> loop.pass(10).run())
                .isInstanceOf(Invariant.InvariantBroken.class)
                .hasMessageContaining("wrong generation");
    }
}
