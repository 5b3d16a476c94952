package io.flotilla.broker.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskProbeTest {
    private final SimulatedLoop clock = new SimulatedLoop();
    private final Queue<Runnable> writes = new ArrayDeque<>();
    private final DiskProbe probe = new DiskProbe("data", () -> {}, writes::add, clock, 3_000);

    @Test
    void aWriteThatStaysPendingIsAStallUntilItCompletes() {
        probe.poll();
        clock.pass(2_999);
        probe.poll();
        assertThat(probe.isStalled()).isFalse();
        clock.pass(1);
        assertThat(probe.isStalled()).isTrue();
        assertThat(writes).hasSize(1);

        writes.remove().run();
        assertThat(probe.isStalled()).isFalse();
    }

    @Test
    void theLatencyIsTheLongestOfTenProbes() {
        probeTakes(2_000);
        for (int i = 0; i < 9; i++) {
            probeTakes(5);
        }
        assertThat(probe.latencyMs()).isEqualTo(2_000);
        probeTakes(5);
        assertThat(probe.latencyMs()).isEqualTo(5);
    }

    @Test
    void theProbeFileLeavesNothingBehind(@TempDir Path directory) {
        try (ProbeFile file = new ProbeFile(directory)) {
            file.writeAndSync();
            assertThat(directory).isEmptyDirectory();
        }
    }

    private void probeTakes(long ms) {
        probe.poll();
        clock.pass(ms);
        writes.remove().run();
    }
}
