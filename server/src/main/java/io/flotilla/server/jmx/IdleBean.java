package io.flotilla.server.jmx;

import io.flotilla.broker.loop.BusyTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The fraction of time, from 0 to 1, that some loops are idle on average. Thread-safe. */
final class IdleBean implements Bean {
    private final List<BusyTime> loops;
    private final boolean gauge;
    private final AtomicLong idleNanos = new AtomicLong();
    private final MeterBean meter = new MeterBean("percent", TimeUnit.NANOSECONDS, idleNanos::get);
    private long countedBusyNanos;

    private IdleBean(List<BusyTime> loops, boolean gauge) {
        this.loops = loops;
        this.gauge = gauge;
    }

    /** As in Kafka, a meter of idle nanoseconds per nanosecond. */
    static IdleBean asMeter(List<BusyTime> loops) {
        return new IdleBean(loops, false);
    }

    /** The average of about a minute. */
    static IdleBean asGauge(List<BusyTime> loops) {
        return new IdleBean(loops, true);
    }

    @Override
    public void tick(double elapsedSeconds) {
        long elapsedNanos = (long) (elapsedSeconds * 1e9);
        long totalNanos =
                loops.stream().mapToLong(loop -> loop.nanos() / loops.size()).sum();
        // Work that is reported only when it ends can exceed one interval; the rest counts in the next.
        long busyNanos = Math.max(0, Math.min(elapsedNanos, totalNanos - countedBusyNanos));
        countedBusyNanos += busyNanos;
        idleNanos.addAndGet(elapsedNanos - busyNanos);
        meter.tick(elapsedSeconds);
    }

    @Override
    public Map<String, Object> attributes() {
        return gauge ? Map.of("Value", meter.oneMinuteRate()) : meter.attributes();
    }
}
