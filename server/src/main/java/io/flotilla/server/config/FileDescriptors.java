package io.flotilla.server.config;

import io.flotilla.broker.storage.disk.DescriptorLimit;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the process's file descriptors among event loops, client connections and log files.
 *
 * @param limit {@code ulimit -n}
 */
public record FileDescriptors(int limit, int cores) {
    private static final Logger LOG = LoggerFactory.getLogger(FileDescriptors.class);

    /** scripts/flotilla has the same value, because with far fewer the JVM cannot open its jars. */
    private static final int LIMIT_MIN = 512;

    /** For the jars, the Raft log, the event loops of Raft and HTTP, and connections between nodes. */
    private static final int RESERVED = 256;

    /** An epoll instance, an eventfd and a timerfd. */
    private static final int PER_LOOP = 3;

    /** Keeps the three groups of event loops below a seventh of the limit. */
    private static final int LIMIT_PER_LOOP = 64;

    /** With fewer, heartbeats would queue behind the traffic of thousands of replicas until the session expires. */
    private static final int PEER_LOOPS_MIN = 16;

    private static final int LOG_FILES_MIN = 16;

    /** Caps the default: an open file takes about 0.5 KiB of heap, and containers often allow a billion. */
    private static final int LOG_FILES_DEFAULT_MAX = 65_536;

    public static FileDescriptors ofProcess() {
        return new FileDescriptors(
                DescriptorLimit.current(), Runtime.getRuntime().availableProcessors());
    }

    /** The default of num.network.threads. */
    int clientLoops() {
        return fitting(cores);
    }

    /** The most event loops of the internal listener. */
    public int inboundLoops() {
        return fitting(Math.max(PEER_LOOPS_MIN, cores));
    }

    /** The event loops of the connections to other nodes. gRPC opens them all at once. */
    public int outboundLoops() {
        return fitting(Math.max(PEER_LOOPS_MIN, cores / 4));
    }

    private int fitting(int loops) {
        return Math.clamp(limit / LIMIT_PER_LOOP, 1, loops);
    }

    int clientConnections() {
        return limit / 4;
    }

    private int spare(int clientLoops) {
        return limit - RESERVED - clientConnections() - PER_LOOP * (clientLoops + inboundLoops() + outboundLoops());
    }

    /** Why a node with this many network threads cannot start. */
    public Optional<String> defect(int clientLoops) {
        if (limit >= LIMIT_MIN && spare(clientLoops) >= LOG_FILES_MIN) {
            return Optional.empty();
        }
        int needed = LIMIT_MIN;
        while (needed <= limit || new FileDescriptors(needed, cores).spare(clientLoops) < LOG_FILES_MIN) {
            needed *= 2;
        }
        return Optional.of("ulimit -n is " + limit + ", which is too low"
                + (clientLoops > clientLoops() ? " for num.network.threads=" + clientLoops : "")
                + "; raise the hard limit to at least " + needed
                + " (LimitNOFILE under systemd, --ulimit nofile in a container)");
    }

    /** A warning if the limit leaves cores without a network thread. */
    public Optional<String> remark(int clientLoops) {
        return Optional.of("ulimit -n is " + limit + ", which allows only " + clientLoops + " network threads for "
                        + cores + " cores; raise it to at least " + cores * LIMIT_PER_LOOP)
                .filter(any -> clientLoops < cores && clientLoops == clientLoops());
    }

    /**
     * The size of the open file cache: what the reserve, the event loops and the client connections leave, and at most
     * half of the limit.
     *
     * @param configured log.open.files.max; 0 derives it from the limit
     */
    public int logFiles(int configured, int clientLoops) {
        int share = Math.min(limit / 2, Math.max(LOG_FILES_MIN, spare(clientLoops)));
        if (configured > share) {
            LOG.warn(
                    "log.open.files.max is {}, but ulimit -n {} leaves only {} descriptors for log files; using that."
                            + " Raise ulimit -n to keep more files open",
                    configured,
                    limit,
                    share);
        }
        return Math.min(share, configured == 0 ? LOG_FILES_DEFAULT_MAX : configured);
    }
}
