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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Option;

/** Runs a command while holding a lock, and stops it when the lock is lost. */
final class LockedCommand {
    /** How long the tool may take after a signal: to stop the command, and then to release the lock. */
    static final Duration STOP_TIMEOUT = Duration.ofSeconds(12);

    private static final Duration KILL_AFTER = Duration.ofSeconds(5);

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
        var group = new ProcessGroup(command, Map.of("FLOTILLA_LOCK_TOKEN", Long.toString(lock.token())));
        Process process = group.leader;
        CompletableFuture<FlotillaError> lost = lock.lost();
        CompletableFuture.anyOf(process.onExit(), lost, interrupted).join();
        if (lost.isDone() || interrupted.isDone() || process.exitValue() != 0) {
            group.stop(KILL_AFTER);
        } else {
            group.detach(); // the purpose of the command may be to start a daemon
        }
        if (lost.isDone()) {
            throw new CommandFailure("lock '" + lock.name() + "' was lost, so the command was stopped: "
                    + lost.join().message());
        }
        return process.waitFor();
    }
}
