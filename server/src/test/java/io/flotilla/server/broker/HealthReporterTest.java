package io.flotilla.server.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import org.junit.jupiter.api.Test;

class HealthReporterTest {
    private static final long STALL_MS = 5_000;

    private final ManualClock clock = new ManualClock();

    @Test
    void oneStalledDiskOfTwoIsReported() {
        var healthy = new DiskProbe("/a", () -> {}, Runnable::run, clock, STALL_MS);
        var hung = new DiskProbe("/b", () -> {}, neverRun -> {}, clock, STALL_MS);
        var reporter = new HealthReporter(List.of(healthy, hung), new LogManager(List.of()), List::of);
        healthy.poll();
        hung.poll();
        assertThat(reporter.get().getDiskStalled()).isFalse();

        clock.passMs(STALL_MS);

        assertThat(reporter.get().getDiskStalled()).isTrue();
    }
}
