package io.flotilla.broker.membership.registration;

import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static io.flotilla.broker.membership.registration.ScriptedController.last;
import static io.flotilla.broker.replication.isr.LastContactTimes.UNCONFIRMED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeadershipMonitorTest implements Clock {
    private static final MetadataImage NEXT = threeBrokers();

    private final SimulatedLoop loop = new SimulatedLoop();
    private final ScriptedController controller = new ScriptedController();
    private Runnable whileApplying = () -> {};
    private final MetadataStage metadata = new MetadataStage(loop, change -> {}, change -> whileApplying.run());
    private final LeadershipMonitor monitor = new LeadershipMonitor(
            loop, this, metadata.applied(), LifecycleSettings.of(500, 3_000, 800), () -> controller.barrier(1));
    private long pausedMs;
    private long suspendedMs;

    @BeforeEach
    void serve() {
        monitor.start();
        heartbeat(true, 0);
        heartbeat(false, 0);
    }

    @Test
    void shortPauseAndSilentControllerNeedNoConfirmation() {
        pausedMs += 250;
        loop.pass(10_000);
        heartbeat(false, 0);

        assertThat(monitor.confirmedGeneration()).isZero();
        assertThat(controller.barriers).isEmpty();
    }

    @Test
    void pauseCountsBeforeTheLoopRunsAgain() {
        pausedMs += 400;

        assertThat(isConfirmed()).isFalse();
    }

    @Test
    void suspensionCountsAlthoughTheMonotonicClockStoodStill() {
        suspendedMs += 2_000;
        assertThat(isConfirmed()).isFalse();

        loop.pass(1_000);
        assertThat(isConfirmed()).isFalse();
    }

    @Test
    void onlyAnAppliedBarrierConfirms() {
        pause();
        for (int i = 0; i < 10; i++) {
            heartbeat(false, 0);
        }
        assertThat(controller.barriers).hasSize(1);
        commitBarrier(NEXT.revision());
        assertThat(isConfirmed()).isFalse();

        metadata.show(NEXT);
        loop.pass(100);

        assertThat(monitor.confirmedGeneration()).isPositive();
    }

    @Test
    void barrierConfirmsNothingBeforeTheReplicasHaveTheirNewRoles() {
        pause();
        heartbeat(true, NEXT.revision());
        heartbeat(true, NEXT.revision());
        commitBarrier(NEXT.revision());
        whileApplying = () -> {
            loop.pass(10_000);
            assertThat(isConfirmed()).isFalse();
        };

        metadata.show(NEXT);
        loop.pass(100);

        assertThat(isConfirmed()).isTrue();
    }

    @Test
    void responseThatWaitedInTheSocketStartsNoBarrier() {
        pausedMs += 2_000;
        heartbeat(false, 0);

        assertThat(controller.barriers).isEmpty();
    }

    @Test
    void barrierFromBeforeASecondPauseConfirmsNothing() {
        pause();
        heartbeat(false, 0);
        pausedMs += 2_000;

        commitBarrier(0);

        assertThat(isConfirmed()).isFalse();
    }

    @Test
    void failedBarrierIsRepeated() {
        pause();
        heartbeat(false, 0);
        last(controller.barriers).completeExceptionally(new IllegalStateException("not the controller"));
        loop.run();

        heartbeat(false, 0);
        commitBarrier(0);

        assertThat(isConfirmed()).isTrue();
    }

    @Test
    void confirmationIsWaivedWhileNoControllerResponds() {
        pause();
        loop.pass(2_500);
        assertThat(isConfirmed()).isFalse();
        loop.pass(500);
        assertThat(isConfirmed()).isTrue();

        heartbeat(false, 0);

        assertThat(isConfirmed()).isFalse();
    }

    @Test
    void lastingCutOffIsWaivedToo() {
        for (int i = 0; i < 30; i++) {
            monitor.onCutOff();
            assertThat(isConfirmed()).isFalse();
            loop.pass(100);
        }

        assertThat(isConfirmed()).isTrue();
    }

    @Test
    void reportedFencingIsNotWaivedUntilItIsApplied() {
        heartbeat(true, NEXT.revision());
        loop.pass(60_000);
        assertThat(isConfirmed()).isFalse();

        metadata.show(NEXT);
        loop.pass(100);

        assertThat(isConfirmed()).isTrue();
    }

    private void pause() {
        pausedMs += 2_000;
        loop.pass(200);
    }

    private void heartbeat(boolean fenced, long revision) {
        monitor.onHeartbeat(new HeartbeatResult(fenced, false, revision, 0, Optional.empty()));
        loop.pass(500);
    }

    private void commitBarrier(long revision) {
        last(controller.barriers).complete(revision);
        loop.pass(200);
    }

    private boolean isConfirmed() {
        return monitor.confirmedGeneration() != UNCONFIRMED;
    }

    @Override
    public long nanos() {
        return loop.nanos() + pausedMs * 1_000_000;
    }

    @Override
    public long wallMs() {
        return loop.wallMs() + pausedMs + suspendedMs;
    }
}
