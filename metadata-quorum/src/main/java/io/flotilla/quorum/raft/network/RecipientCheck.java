package io.flotilla.quorum.raft.network;

import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/**
 * Drops a call's requests for another voter, whose former address this node may have. Ratis would answer them, and the
 * sender would count this node twice.
 */
final class RecipientCheck<Q> extends SimpleForwardingServerCallListener<Q> {
    private final String self;
    private final Consumer<String> disconnect;
    private boolean rejected;

    /** @param disconnect gets the id of the intended voter, and must end the call */
    RecipientCheck(ServerCall.Listener<Q> service, String self, Consumer<String> disconnect) {
        super(service);
        this.self = self;
        this.disconnect = disconnect;
    }

    @Override
    public void onMessage(Q request) {
        RaftRpcRequestProto header = header(request);
        if (header == null || header.getReplyId().toStringUtf8().equals(self)) {
            super.onMessage(request);
        } else {
            rejected = true;
            disconnect.accept(header.getReplyId().toStringUtf8());
        }
    }

    @Override
    public void onHalfClose() {
        if (!rejected) {
            super.onHalfClose();
        }
    }

    private @Nullable RaftRpcRequestProto header(Q request) {
        if (request instanceof AppendEntriesRequestProto append) {
            return append.getServerRequest();
        } else if (request instanceof RequestVoteRequestProto vote) {
            return vote.getServerRequest();
        } else if (request instanceof InstallSnapshotRequestProto snapshot) {
            return snapshot.getServerRequest();
        }
        return request instanceof StartLeaderElectionRequestProto election ? election.getServerRequest() : null;
    }
}
