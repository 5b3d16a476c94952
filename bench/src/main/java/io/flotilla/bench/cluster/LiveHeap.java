package io.flotilla.bench.cluster;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the reachable objects of a running JVM. */
public final class LiveHeap {
    private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

    private LiveHeap() {}

    /** Forces a full collection. */
    public static long bytes(long pid) throws IOException {
        String histogram = Home.jcmd(pid, "GC.class_histogram");
        Matcher total = TOTAL.matcher(histogram);
        if (!total.find()) {
            throw new IOException("jcmd printed no class histogram of process " + pid + ": " + histogram.strip());
        }
        return Long.parseLong(total.group(1));
    }
}
