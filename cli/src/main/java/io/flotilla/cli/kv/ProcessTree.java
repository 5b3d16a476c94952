package io.flotilla.cli.kv;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A command and the processes that it starts. They stay in this JVM's process group, and so keep its terminal. Orphans
 * are found by an environment variable that they inherit. Not thread-safe.
 *
 * <p>Java cannot hand the terminal to another process group. The search for orphans is tested only on Linux.
 */
final class ProcessTree {
    private static final long POLL_MS = 50;
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(3);

    final Process root;

    /** The name is unique, rather than the value, so that a nested lock command does not replace it. */
    private final String variable =
            "FLOTILLA_LOCK_RUN_" + UUID.randomUUID().toString().replace("-", "");

    private final Clock clock = new SystemClock();
    private final Function<String, ProcessTable> tables;

    /** Parents come first: a script whose child is signalled before it would go on to its next line. */
    private final Set<ProcessHandle> members = new LinkedHashSet<>();

    /** @param tables reads the process table, given the variable's name */
    ProcessTree(ProcessBuilder command, Function<String, ProcessTable> tables) throws IOException {
        this.tables = tables;
        command.environment().put(variable, "1");
        root = command.start();
        members.add(root.toHandle());
    }

    /**
     * Sends SIGTERM, and SIGKILL after the grace period. A process that starts in between, as a trap's clean-up does,
     * gets only SIGKILL.
     *
     * @return the pids that still run, such as those of another user
     */
    List<Long> stop(Duration grace) throws InterruptedException {
        scan();
        members.forEach(ProcessHandle::destroy);
        whileRunning(grace, process -> {});
        whileRunning(KILL_TIMEOUT, ProcessHandle::destroyForcibly);
        return members.stream().map(ProcessHandle::pid).toList();
    }

    private void whileRunning(Duration timeout, Consumer<ProcessHandle> action) throws InterruptedException {
        long endNanos = clock.nanos() + timeout.toNanos();
        boolean timeLeft = true;
        while (isRunning() && timeLeft) {
            members.forEach(action);
            Thread.sleep(POLL_MS);
            timeLeft = clock.nanos() - endNanos < 0;
        }
    }

    boolean isRunning() throws InterruptedException {
        scan();
        if (members.isEmpty()) { // one scan can miss a process that is in exec, or whose parent forks and exits
            Thread.sleep(POLL_MS);
            scan();
        }
        return !members.isEmpty();
    }

    private void scan() {
        ProcessTable table = tables.apply(variable);
        var found = new LinkedHashSet<>(members);
        table.marked().forEach(pid -> ProcessHandle.of(pid).ifPresent(found::add));
        for (ProcessHandle process : found) {
            if (process.isAlive() && process.parent().filter(found::contains).isEmpty()) {
                members.add(process);
                process.descendants().forEach(members::add);
            }
        }
        members.addAll(found);
        members.removeIf(process -> !process.isAlive() || table.zombies().contains(process.pid()));
    }
}
