package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ratis pitfall: a voter that has taken over the address of another answers that voter's requests. */
@Tag("system")
class WrongVoterTrapTest {
    private static final long TERM = 1_000;

    private final CompletableFuture<Object> response = new CompletableFuture<>();

    @ParameterizedTest
    @ValueSource(strings = {"append", "vote", "snapshot", "election"})
    void aRequestForAnotherVoterClosesTheConnection(String kind, @TempDir Path directory) throws IOException {
        var config = Quorum.configOf(3, Quorum.freeVoters(3), directory);
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(config.listen()).usePlaintext().build();
        try (Member third = Member.start(config)) {
            send(
                    kind,
                    channel,
                    RaftRpcRequestProto.newBuilder()
                            .setRequestorId(Peers.id(1).toByteString())
                            .setReplyId(Peers.id(2).toByteString())
                            .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                    RaftGroupId.valueOf(third.raft().quorumId()))));

            Await.until("the call ends", response::isDone);
            assertThat(response).isCompletedExceptionally();
            Await.until("the sender is disconnected", () -> channel.getState(false) != ConnectivityState.READY);
            assertThat(third.raft().status().term()).isLessThan(TERM);
        } finally {
            channel.shutdownNow();
        }
    }

    private void send(String kind, ManagedChannel channel, RaftRpcRequestProto.Builder header) {
        var stub = RaftServerProtocolServiceGrpc.newStub(channel);
        switch (kind) {
            case "append" ->
                stub.appendEntries(observer())
                        .onNext(AppendEntriesRequestProto.newBuilder()
                                .setServerRequest(header)
                                .setLeaderTerm(TERM)
                                .build());
            case "vote" ->
                stub.requestVote(
                        RequestVoteRequestProto.newBuilder()
                                .setServerRequest(header)
                                .setCandidateTerm(TERM)
                                .build(),
                        observer());
            case "snapshot" ->
                stub.installSnapshot(observer())
                        .onNext(InstallSnapshotRequestProto.newBuilder()
                                .setServerRequest(header)
                                .setLeaderTerm(TERM)
                                .build());
            default ->
                stub.startLeaderElection(
                        StartLeaderElectionRequestProto.newBuilder()
                                .setServerRequest(header)
                                .build(),
                        observer());
        }
    }

    private <R> StreamObserver<R> observer() {
        return new StreamObserver<>() {
            @Override
            public void onNext(R reply) {
                response.complete(reply);
            }

            @Override
            public void onError(Throwable failure) {
                response.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        };
    }
}
