package io.flotilla.cli.kv;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Interrupt;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.KvLock;
import io.flotilla.model.error.FlotillaError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Option;

/** Runs a command while holding a lock, and stops it when the lock is lost. */
final class LockedCommand {
    /** How long the tool may take after a signal: to stop the command, and then to release the lock. */
    static final Duration STOP_TIMEOUT = Duration.ofSeconds(12);

    private static final Duration KILL_AFTER = Duration.ofSeconds(5);

    /** Ctrl-C reaches the command too, which can exit before this JVM has handled the signal. */
    private static final long SIGNAL_DELAY_MS = 1_000;

    /** A process that a signal kills has this exit code plus the signal's number. */
    private static final int SIGNALLED = 128;

    private static final int SIGNAL_MAX = 31;

    @Option(
            names = "--ttl-ms",
            paramLabel = "MS",
            description =
                    "with lock: the lock is lost after this long without a renewal; 1000 to 3600000, default 10000")
    private long ttlMs = 10_000;

    @Option(
            names = "--timeout-ms",
            paramLabel = "MS",
            description = "with lock: fail after waiting this long; default: no limit")
    private long timeoutMs = Long.MAX_VALUE;

    @Option(
            names = "--value",
            paramLabel = "TEXT",
            description = "with lock: the value of the lock's key, such as this host's name")
    private String value = "";

    /** Returns the command's exit code. It gets the fencing token in FLOTILLA_LOCK_TOKEN. */
    @SuppressWarnings("try") // a signal closes the lease early
    int run(Kv kv, String name, List<String> command, Interrupt interrupt)
            throws IOException, CommandFailure, InterruptedException {
        var interrupted = new CompletableFuture<Boolean>();
        interrupt.onInterrupt(() -> interrupted.complete(true));
        try (KvLease lease = kv.lease(Duration.ofMillis(ttlMs))) {
            var waiting = new AtomicBoolean(true);
            var unused = interrupted.thenRun(() -> {
                if (waiting.getAndSet(false)) {
                    lease.close(); // ends the wait
                }
            });
            KvLock lock = kv.tryLock(name, lease, value.getBytes(StandardCharsets.UTF_8), Duration.ofMillis(timeoutMs))
                    .orElseThrow(() ->
                            new CommandFailure("lock '" + name + "' was not free within --timeout-ms " + timeoutMs));
            return waiting.getAndSet(false) ? runWhileHeld(lock, command, interrupted) : 1;
        }
    }

    private static int runWhileHeld(KvLock lock, List<String> command, CompletableFuture<?> interrupted)
            throws IOException, CommandFailure, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("FLOTILLA_LOCK_TOKEN", Long.toString(lock.token()));
        var tree = new ProcessTree(builder, ProcessTable::read);
        Process process = tree.root;
        CompletableFuture<FlotillaError> lost = lock.lost();
        CompletableFuture<Object> cancelled = CompletableFuture.anyOf(lost, interrupted);
        CompletableFuture.anyOf(process.onExit(), cancelled).join();
        boolean stop = cancelled.isDone() || wasKilled(process);
        if (!stop && tree.isRunning()) {
            cancelled
                    .copy()
                    .completeOnTimeout(false, SIGNAL_DELAY_MS, TimeUnit.MILLISECONDS)
                    .join();
            stop = cancelled.isDone();
        }
        if (!stop) {
            return process.exitValue();
        }
        List<Long> survivors = tree.stop(KILL_AFTER);
        if (!survivors.isEmpty()) {
            throw new CommandFailure("the command's processes " + survivors
                    + " could not be killed, and run without lock '" + lock.name() + "'; kill them as their user");
        }
        if (lost.isDone()) {
            throw new CommandFailure("lock '" + lock.name() + "' was lost, so the command was stopped: "
                    + lost.join().message());
        }
        return process.waitFor();
    }

    private static boolean wasKilled(Process process) {
        return process.exitValue() > SIGNALLED && process.exitValue() <= SIGNALLED + SIGNAL_MAX;
    }
}
