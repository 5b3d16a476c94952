package io.flotilla.bench.cluster;

import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Counts the young garbage collections of running JVMs. */
public final class YoungCollections {
    private static final Pattern COUNT = Pattern.compile("(?m)^sun\\.gc\\.collector\\.0\\.invocations=(\\d+)");

    private YoungCollections() {}

    public static long count(List<Long> pids) throws IOException {
        long total = 0;
        for (long pid : pids) {
            Matcher count = COUNT.matcher(Home.jcmd(pid, "PerfCounter.print"));
            if (!count.find()) {
                throw new IOException("jcmd printed no count of collections for process " + pid);
            }
            total += Long.parseLong(count.group(1));
        }
        return total;
    }
}
