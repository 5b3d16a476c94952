package io.flotilla.chaos.scenario;

import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Records the host's load average in the history, on its own thread. Close it before the history. */
final class HostLoadWatch implements AutoCloseable {
    private static final int PROCESS = -3;

    /** Linux updates the load average at this interval. */
    private static final int INTERVAL_SECONDS = 5;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    HostLoadWatch(HistoryWriter history) {
        var unused = timer.scheduleWithFixedDelay(() -> record(history), 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    private static void record(HistoryWriter history) {
        OperatingSystemMXBean host = ManagementFactory.getOperatingSystemMXBean();
        Mop load = new Mop.HostLoad(host.getAvailableProcessors(), (int) Math.round(host.getSystemLoadAverage() * 100));
        history.write(PROCESS, OpType.INFO, Act.HOST_LOAD, List.of(load));
    }

    @Override
    public void close() {
        timer.close();
    }
}
