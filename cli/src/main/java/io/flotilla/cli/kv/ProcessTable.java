package io.flotilla.cli.kv;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What {@link ProcessHandle} does not tell about this machine's processes, as sets of pids.
 *
 * @param marked have a given variable in their environment, and have not detached themselves as daemons do
 * @param zombies count as alive until they are reaped, which in a container without an init process is never
 */
record ProcessTable(Set<Long> marked, Set<Long> zombies) {
    /** Indexes in /proc/PID/stat, after the command's name. */
    private static final int STATE = 0;

    private static final int SESSION = 3;

    static ProcessTable read(String variable) {
        return Files.exists(Path.of("/proc/self/stat")) ? fromProc(variable) : fromPs(variable);
    }

    /** For Linux, where ps may not be installed. A process has detached itself if it has left this JVM's session. */
    static ProcessTable fromProc(String variable) {
        var table = new ProcessTable(new HashSet<>(), new HashSet<>());
        String session = field(procFile(ProcessHandle.current().pid(), "stat"), SESSION);
        ProcessHandle.allProcesses().map(ProcessHandle::pid).forEach(pid -> {
            String stat = procFile(pid, "stat");
            if (field(stat, STATE).equals("Z")) {
                table.zombies.add(pid);
            } else if (field(stat, SESSION).equals(session)
                    && procFile(pid, "environ").contains(variable)) {
                table.marked.add(pid);
            }
        });
        return table;
    }

    private static String field(String stat, int index) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
        return index < fields.length ? fields[index] : "";
    }

    private static String procFile(long pid, String name) {
        try {
            return Files.readString(Path.of("/proc/" + pid, name), StandardCharsets.ISO_8859_1);
        } catch (IOException goneOrForbidden) {
            return "";
        }
    }

    /** For macOS, whose ps shows no session ids, so the process group takes their place. Empty without ps. */
    static ProcessTable fromPs(String variable) {
        var table = new ProcessTable(new HashSet<>(), new HashSet<>());
        List<PsRow> rows = ps();
        long self = ProcessHandle.current().pid();
        long group = rows.stream()
                .filter(row -> row.pid == self)
                .mapToLong(PsRow::group)
                .findAny()
                .orElse(-1);
        for (PsRow row : rows) {
            if (row.state.startsWith("Z")) {
                table.zombies.add(row.pid);
            } else if (row.group == group && row.commandAndEnvironment.contains(variable)) {
                table.marked.add(row.pid);
            }
        }
        return table;
    }

    private record PsRow(long pid, long group, String state, String commandAndEnvironment) {}

    private static List<PsRow> ps() {
        var ps = new ProcessBuilder("/bin/ps", "axeww", "-o", "pid,pgid,state,command")
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        try (BufferedReader output = ps.start().inputReader(StandardCharsets.ISO_8859_1)) {
            return output.lines()
                    .map(line -> line.strip().split(" +", 4))
                    .filter(row -> row.length == 4 && row[0].matches("\\d{1,10}") && row[1].matches("\\d{1,10}"))
                    .map(row -> new PsRow(Long.parseLong(row[0]), Long.parseLong(row[1]), row[2], row[3]))
                    .toList();
        } catch (IOException unavailable) {
            return List.of();
        }
    }
}
