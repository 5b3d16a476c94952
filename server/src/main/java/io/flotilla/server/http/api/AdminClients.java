package io.flotilla.server.http.api;

import io.flotilla.client.Admin;
import io.flotilla.client.AdminConfig;
import io.flotilla.gateway.rpc.GrpcTransports;
import io.flotilla.model.call.CallContext;
import io.flotilla.server.http.HttpException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Lets a route run the code of a command line tool, on an admin client that has the caller's permissions. Thread-safe.
 */
public final class AdminClients {
    /** Each takes a few threads. */
    private static final int CLIENTS_MAX = 16;

    private final GrpcTransports transports;
    private final Executor threads;
    private final AdminConfig config;
    private final Semaphore permits = new Semaphore(CLIENTS_MAX);

    /** May block. */
    interface Task<T> {
        T run(Admin admin) throws InterruptedException;
    }

    /** @param threads starts every task at once */
    public AdminClients(GrpcTransports transports, Executor threads) {
        this.transports = transports;
        this.threads = threads;
        this.config = AdminConfig.of(
                Map.of("bootstrap.servers", transports.self().toString(), "default.api.timeout.ms", "8000"));
    }

    /** Throws an HttpException at the limit. */
    <T> CompletableFuture<T> run(CallContext caller, Task<T> task) {
        if (!permits.tryAcquire()) {
            throw HttpException.overloaded("this node is serving " + CLIENTS_MAX
                    + " requests for the trash or the cost of a change; retry, or use another broker");
        }
        var result = new CompletableFuture<T>();
        threads.execute(() -> {
            try (var admin = new Admin(config, transports.admin(caller))) {
                result.complete(task.run(admin));
            } catch (InterruptedException | RuntimeException e) {
                result.completeExceptionally(e);
            } finally {
                permits.release();
            }
        });
        return result;
    }
}
