package io.flotilla.server.config;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The process's limit on file descriptors, and the share of it that log files may take. */
public final class FileDescriptors {
    private static final Logger LOG = LoggerFactory.getLogger(FileDescriptors.class);

    /** Assumed where the platform reports no limit. */
    private static final int FALLBACK_LIMIT = 65_536;

    /** Kept for jars, event loops, the Raft log and connections between nodes. */
    private static final int RESERVED = 256;

    private static final int LOG_FILES_MIN = 16;

    /** Caps the default: an open file takes about 0.5 KiB of heap, and containers often allow a billion. */
    private static final int LOG_FILES_DEFAULT_MAX = 65_536;

    private FileDescriptors() {}

    /** The hard limit, {@code ulimit -Hn}: the JVM raises its soft limit to that at startup. */
    public static int limit() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : -1;
        return limit > 0 ? (int) Math.min(limit, Integer.MAX_VALUE) : FALLBACK_LIMIT;
    }

    /**
     * The size of the open file cache: at most half of the limit, and less where that would not leave a quarter for
     * client connections plus the reserve.
     *
     * @param configured log.open.files.max; 0 derives it from the limit
     */
    public static int forLogFiles(int configured, int limit) {
        int share = Math.min(limit / 2, Math.max(LOG_FILES_MIN, limit - limit / 4 - RESERVED));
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
