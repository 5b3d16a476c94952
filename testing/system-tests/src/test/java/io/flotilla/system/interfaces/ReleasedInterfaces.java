package io.flotilla.system.interfaces;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The program of scripts/dev/check-compatibility.sh. A list has one fact per line, and later builds must keep them all.
 */
public final class ReleasedInterfaces {
    static final String LISTS = "testing/system-tests/src/test/resources/released/interfaces";

    private ReleasedInterfaces() {}

    /** Runs in the root of a built checkout. The only option is {@code --record}. */
    public static void main(String[] args) throws IOException {
        boolean record = List.of(args).contains("--record");
        System.exit(check(new Interfaces(Path.of(".")).byKind(), Path.of(LISTS), record, System.out) ? 0 : 1);
    }

    /** Returns whether the build is compatible. Only then is it recorded, so the lists cover every release. */
    static boolean check(Map<String, List<String>> build, Path lists, boolean record, PrintStream out)
            throws IOException {
        boolean compatible = true;
        for (var kind : build.entrySet()) {
            List<String> released = Files.readAllLines(lists.resolve(kind.getKey() + ".txt"));
            List<String> breaks = breaks(released, kind.getValue());
            breaks.forEach(line -> out.println(kind.getKey() + ": " + line));
            if (breaks.isEmpty()) {
                out.println(kind.getKey() + ": all " + released.size() + " released entries are kept");
            }
            compatible &= breaks.isEmpty();
        }
        if (compatible && record) {
            for (var kind : build.entrySet()) {
                Files.write(lists.resolve(kind.getKey() + ".txt"), new TreeSet<>(kind.getValue()));
            }
            out.println("recorded this build in " + lists);
        }
        return compatible;
    }

    static List<String> breaks(Collection<String> released, Collection<String> build) {
        Set<String> before = new TreeSet<>(released);
        Set<String> now = new TreeSet<>(build);
        return Stream.concat(
                        before.stream()
                                .filter(line -> !now.contains(line) && !JavaApi.isRequirement(line))
                                .map(line -> "removed or changed: " + line),
                        now.stream()
                                .filter(line -> JavaApi.isNewRequirement(line, before))
                                .map(line -> "new abstract method: " + line))
                .toList();
    }
}
