package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.storage.StorageSync;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** Holds back the response to a vote or snapshot request until {@link StorageSync} has made its effect durable. */
final class DurableResponses implements InvocationHandler {
    private final RaftServer server;

    private DurableResponses(RaftServer server) {
        this.server = server;
    }

    static RaftServer wrap(RaftServer server) {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, new DurableResponses(server));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
        Object response;
        try {
            response = method.invoke(server, args);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
        Object request = args == null ? null : args[0];
        if (request instanceof InstallSnapshotRequestProto install) {
            sync(install.getServerRequest(), CoreStateMachine::syncInstalledSnapshot);
        } else if (request instanceof RequestVoteRequestProto vote
                && !vote.getPreVote()
                && response instanceof RequestVoteReplyProto reply
                && reply.getServerReply().getSuccess()) {
            sync(vote.getServerRequest(), CoreStateMachine::syncVote);
        }
        return response;
    }

    private void sync(RaftRpcRequestProto request, Consumer<CoreStateMachine> step) throws IOException {
        RaftServer.Division division = server.getDivision(ProtoUtils.toRaftGroupId(request.getRaftGroupId()));
        if (division.getStateMachine() instanceof CoreStateMachine machine) {
            step.accept(machine);
        }
    }
}
