package io.flotilla.server.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HealthReporterTest implements Clock {
    private static final long STALL_MS = 5_000;

    private long nowMs;

    @Test
    void oneStalledDiskOfTwoIsReported() {
        var healthy = new DiskProbe("/a", () -> {}, Runnable::run, this, STALL_MS);
        var hung = new DiskProbe("/b", () -> {}, neverRun -> {}, this, STALL_MS);
        var reporter = new HealthReporter(List.of(healthy, hung), new LogManager(List.of()), List::of);
        healthy.poll();
        hung.poll();
        assertThat(reporter.get().getDiskStalled()).isFalse();

        nowMs += STALL_MS;

        assertThat(reporter.get().getDiskStalled()).isTrue();
    }

    @Override
    public long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    @Override
    public long wallMs() {
        return nowMs;
    }
}
