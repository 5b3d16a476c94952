package io.flotilla.broker.storage.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import io.flotilla.model.disk.DescriptorExhaustion;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;

/** The process's limit on file descriptors. Once loaded, it needs no descriptor itself. Thread-safe. */
public final class DescriptorLimit {
    /** Assumed where the platform reports no limit. */
    private static final int FALLBACK = 65_536;

    private static final OperatingSystemMXBean SYSTEM = ManagementFactory.getOperatingSystemMXBean();

    private DescriptorLimit() {}

    /** Normally the hard limit, {@code ulimit -Hn}: the JVM raises its soft limit to that at startup. */
    public static int current() {
        long limit = SYSTEM instanceof UnixOperatingSystemMXBean unix ? unix.getMaxFileDescriptorCount() : -1;
        return limit > 0 ? (int) Math.min(limit, Integer.MAX_VALUE) : FALLBACK;
    }

    /** What to log when an operation has failed for lack of descriptors. */
    public static String exhausted() {
        return DescriptorExhaustion.ADVICE + " Its ulimit -n is " + current() + ".";
    }
}
