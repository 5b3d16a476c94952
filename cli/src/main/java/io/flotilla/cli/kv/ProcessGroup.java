package io.flotilla.cli.kv;

import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A command in a session and process group of its own, where its children can be found after their parent has exited.
 * Needs Linux and setsid(1). One thread, which must call {@link #stop} or {@link #detach}.
 */
final class ProcessGroup {
    private static final long POLL_MS = 50;

    /**
     * Reads the group's id, and kills the group if its input ends without a second line. That also happens when this
     * JVM is killed. Java cannot signal a group, and signals to single processes race with their forks.
     */
    private static final String WATCHDOG = "trap '' TERM; read -r id && { read -r line || kill -s KILL -- -$id; }";

    /** Indexes in /proc/PID/stat, after the command's name. */
    private static final int STATE = 0;

    private static final int SESSION = 3;

    final Process leader;

    private final Process watchdog;
    private final Set<ProcessHandle> members = new HashSet<>();

    ProcessGroup(List<String> command, Map<String, String> environment) throws IOException {
        requireExecutable(command.get(0));
        watchdog = new ProcessBuilder("setsid", "sh", "-c", WATCHDOG).start();
        // A child of the JVM leads no group, so setsid does not fork, and its pid is the id of the session and group.
        var builder = new ProcessBuilder(
                Stream.concat(Stream.of("setsid", "--"), command.stream()).toList());
        builder.environment().putAll(environment);
        leader = builder.inheritIO().start();
        members.add(leader.toHandle());
        watchdog.getOutputStream().write((leader.pid() + "\n").getBytes(StandardCharsets.US_ASCII));
        watchdog.getOutputStream().flush();
    }

    /** Otherwise the failure of setsid would look like an exit code of the command. */
    private static void requireExecutable(String program) throws IOException {
        String path = program.contains("/") ? "" : System.getenv().getOrDefault("PATH", "/bin:/usr/bin");
        if (Stream.of(path.split(":", -1))
                .map(folder -> Path.of(folder).resolve(program))
                .noneMatch(file -> Files.isRegularFile(file) && Files.isExecutable(file))) {
            throw new IOException("cannot run '" + program + "': no such executable file; check its name and PATH");
        }
    }

    /** Sends SIGTERM, and SIGKILL after the grace period. Returns once no process of the command runs. */
    void stop(Duration grace) throws IOException, InterruptedException {
        var clock = new SystemClock();
        long killNanos = clock.nanos() + grace.toNanos();
        running().forEach(ProcessHandle::destroy);
        while (!running().isEmpty() && clock.nanos() - killNanos < 0) {
            Thread.sleep(POLL_MS);
        }
        watchdog.getOutputStream().close();
        watchdog.waitFor();
        while (!running().isEmpty()) {
            members.forEach(ProcessHandle::destroyForcibly);
            Thread.sleep(POLL_MS);
        }
    }

    /** Leaves the remaining processes running. */
    void detach() throws IOException, InterruptedException {
        try (OutputStream input = watchdog.getOutputStream()) {
            input.write('\n');
        }
        watchdog.waitFor();
    }

    /** The processes of the session, and the command's descendants that have left it. */
    private Set<ProcessHandle> running() {
        String session = Long.toString(leader.pid());
        if (leader.isAlive()) {
            leader.descendants().forEach(members::add);
        }
        ProcessHandle.allProcesses()
                .filter(process -> stat(process, SESSION).equals(session))
                .forEach(members::add);
        // A zombie counts as alive, and a container may have no init process that reaps it.
        members.removeIf(process -> !process.isAlive() || stat(process, STATE).equals("Z"));
        return members;
    }

    /** Empty if the process is gone. */
    private static String stat(ProcessHandle process, int field) {
        try {
            String line = Files.readString(Path.of("/proc/" + process.pid() + "/stat"), StandardCharsets.ISO_8859_1);
            String[] fields = line.substring(line.lastIndexOf(')') + 1).strip().split(" ", -1);
            return field < fields.length ? fields[field] : "";
        } catch (IOException gone) {
            return "";
        }
    }
}
