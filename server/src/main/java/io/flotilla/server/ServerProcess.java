package io.flotilla.server;

import com.sun.management.OperatingSystemMXBean;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.FileDescriptors;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.StartupException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Runs one node until the process is asked to shut down. */
public final class ServerProcess {
    private static final Logger LOG = LoggerFactory.getLogger(ServerProcess.class);

    /** Netty's property for the number of shared event loops; two per core by default. */
    private static final String EVENT_LOOPS = "io.netty.eventLoopThreads";

    /** The same in the copy of Netty with which Ratis connects to the other voters. */
    private static final String RAFT_EVENT_LOOPS = "org.apache.ratis.thirdparty." + EVENT_LOOPS;

    private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

    /** The heap's default share of the memory, as in scripts/flotilla. */
    private static final int HEAP_PERCENT = 35;

    private static final int READY_POLL_MS = 20;
    private static final long STARTUP_HEAP_BYTES_MAX = 128 << 20;

    /** Reads a node's configuration. */
    @FunctionalInterface
    public interface ConfigSource {
        NodeConfig load() throws ConfigException;
    }

    private ServerProcess() {}

    /** Redirects java.util.logging, which libraries use, to the process's log. */
    public static void bridgeLogs() {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
    }

    /** Sizes the event loops of outgoing connections. Call before the first connection. */
    private static void sizeEventLoops() {
        int loops = FileDescriptors.ofProcess().outboundLoops();
        System.getProperties().putIfAbsent(EVENT_LOOPS, Integer.toString(loops));
        System.getProperties().putIfAbsent(RAFT_EVENT_LOOPS, "4");
    }

    /** The kernel kills a process that outgrows its container, which leaves no line in the log. */
    private static void logMemory() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            long heapMib = Runtime.getRuntime().maxMemory() >> 20;
            long memoryMib = system.getTotalMemorySize() >> 20;
            LOG.info("The heap is {} MiB, of {} MiB of memory", heapMib, memoryMib);
            if (2 * heapMib > memoryMib) {
                LOG.warn(
                        "A heap of {} MiB may not fit into {} MiB of memory, because network buffers can take as much"
                                + " again; add memory, or set FLOTILLA_HEAP={}m",
                        heapMib,
                        memoryMib,
                        memoryMib * HEAP_PERCENT / 100);
            }
        }
    }

    /**
     * Otherwise the first two young collections copy them, minutes later and under load, which takes 50 ms each. With
     * more in the heap, the pause could be long enough for a quorum election.
     */
    private static void promoteStartupObjects() {
        Runtime runtime = Runtime.getRuntime();
        if (runtime.totalMemory() - runtime.freeMemory() <= STARTUP_HEAP_BYTES_MAX) {
            System.gc();
        }
    }

    /**
     * Starts the node and returns when it has stopped.
     *
     * @param overrides from the command line; take precedence over the file
     * @param environment variables such as FLOTILLA_LOG_DIRS, which take precedence over both
     * @return exit code: 0 after a clean stop, 1 when the node could not start
     */
    public static int run(Path file, Map<String, String> overrides, Map<String, String> environment) {
        return run(() -> NodeConfig.load(file, overrides, environment), null);
    }

    /**
     * As {@link #run(Path, Map, Map)}.
     *
     * @param onReady called once, on this thread, when all of the node's roles are first ready
     */
    public static int run(ConfigSource source, @Nullable Consumer<NodeConfig> onReady) {
        bridgeLogs();
        sizeEventLoops();
        System.getProperties().putIfAbsent(LEAK_DETECTION, "disabled"); // it takes a stack trace per 128 buffers
        FatalFaultHandler faultHandler = new FatalFaultHandler();
        Thread.setDefaultUncaughtExceptionHandler(faultHandler);
        CountDownLatch stopped = new CountDownLatch(1);
        try {
            NodeConfig config = source.load();
            logMemory();
            Node node = new Node(config);
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(
                            () -> {
                                node.close();
                                StallTolerantAppender.flushAll();
                                stopped.countDown();
                            },
                            "shutdown"));
            node.start(faultHandler);
            promoteStartupObjects();
            while (onReady != null && !stopped.await(READY_POLL_MS, TimeUnit.MILLISECONDS)) {
                if (node.isReady()) {
                    onReady.accept(config);
                    break;
                }
            }
            stopped.await();
        } catch (ConfigException | StartupException e) {
            // The log would escape the line breaks between the problems.
            LOG.error(
                    FatalFaultHandler.FATAL,
                    "cannot start: {}",
                    String.valueOf(e.getMessage()).replaceAll("\n *", " "));
            LOG.debug("cause of the startup failure", e);
            StallTolerantAppender.flushAll();
            return 1;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }
}
