package io.flotilla.quorum.raft;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a follower append one request at a time and respond in that order, across all streams. Heartbeats bypass it.
 *
 * <p>It replaces Ratis's append queue, which {@link RaftSettings} disables. Without a queue Ratis keeps order only
 * within a stream: a retry on a new stream would find its entries in the log cache and be acknowledged before the
 * fsync.
 */
final class OrderedAppends implements InvocationHandler {

    private final RaftServer server;
    private CompletableFuture<?> lastResponse = CompletableFuture.completedFuture(null);

    private OrderedAppends(RaftServer server) {
        this.server = server;
    }

    static RaftServer wrap(RaftServer server) {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, new OrderedAppends(server));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
        if (method.getName().equals("appendEntriesAsync") && args[0] instanceof AppendEntriesRequestProto received) {
            AppendEntriesRequestProto request = JoiningVoter.deferElections(server, received);
            return request.getEntriesCount() > 0 ? append(request) : server.appendEntriesAsync(request);
        }
        try {
            return method.invoke(server, args);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private synchronized CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> appended = server.appendEntriesAsync(request);
        CompletableFuture<AppendEntriesReplyProto> response =
                lastResponse.handle((previous, failure) -> true).thenCompose(done -> appended);
        lastResponse = response;
        return response;
    }
}
