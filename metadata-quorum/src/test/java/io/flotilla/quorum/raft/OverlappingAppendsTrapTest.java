package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ratis pitfall: a follower acknowledges, without writing it, a request that starts at the same index as one that it is
 * still writing. The test acts as the leader and holds back the follower's fsync.
 */
@Tag("system")
class OverlappingAppendsTrapTest {

    private final CompletableFuture<Void> fsyncAllowed = new CompletableFuture<>();
    private final RawRatis.Journal slowDisk = new RawRatis.Journal() {
        @Override
        public CompletableFuture<Void> flush(long index) {
            fsyncAllowed.join();
            return fsyncAllowed;
        }
    };

    private RaftConfig config;
    private ManagedChannel channel;
    private RawRatis follower;

    @BeforeEach
    void configure(@TempDir Path directory) throws IOException {
        config = Quorum.configOf(1, Quorum.freeVoters(3), directory, Quorum.stableLeader());
        channel = NettyChannelBuilder.forAddress(config.listen()).usePlaintext().build();
    }

    @AfterEach
    void stop() throws IOException {
        fsyncAllowed.complete(null);
        channel.shutdownNow();
        follower.close();
    }

    @Test
    void stockRatisAcknowledgesAnEntryThatItDropped() throws IOException {
        follower = RawRatis.startWithStockReplication(config, slowDisk);
        append(1, 2);

        assertThat(matchIndexAfterFsync(append(1, 3))).isEqualTo(3);
        assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 2));
    }

    @Test
    void aRetryWithMoreEntriesIsWritten() throws IOException {
        follower = RawRatis.start(config, slowDisk);
        append(1, 2);

        assertThat(matchIndexAfterFsync(append(1, 3))).isEqualTo(3);
        assertThat(log().getFlushIndex()).isEqualTo(3);
    }

    @Test
    void entriesOfANewTermReplaceThoseBeingWritten() throws IOException {
        follower = RawRatis.start(config, slowDisk);
        append(1, 2);

        assertThat(matchIndexAfterFsync(append(2, 2))).isEqualTo(2);
        assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 2));
    }

    @Test
    void aDuplicateIsNotAcknowledgedBeforeTheFsync() throws IOException {
        follower = RawRatis.start(config, slowDisk);
        append(1, 2);
        Responses duplicate = append(1, 2);
        append(1, 2); // One more round trip, in which a premature response would arrive.

        assertThat(duplicate.entries).isNotDone();
        assertThat(matchIndexAfterFsync(duplicate)).isEqualTo(2);
    }

    private RaftLog log() {
        return follower.division().getRaftLog();
    }

    private long matchIndexAfterFsync(Responses responses) {
        fsyncAllowed.complete(null);
        AppendEntriesReplyProto response = await(responses.entries);
        assertThat(response.getResult()).isEqualTo(AppendResult.SUCCESS);
        return response.getMatchIndex();
    }

    /** Sends entries 0 to lastIndex on a new stream. A heartbeat behind them shows that they have been received. */
    private Responses append(long term, long lastIndex) {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(Peers.id(2).toByteString())
                        .setReplyId(Peers.id(1).toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                follower.division().getMemberId().getGroupId())))
                .setLeaderTerm(term)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX);
        for (long index = 0; index <= lastIndex; index++) {
            request.addEntries(LogEntryProto.newBuilder()
                    .setTerm(term)
                    .setIndex(index)
                    .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                            .setClientId(ClientId.emptyClientId().toByteString())));
        }
        Responses responses = new Responses();
        StreamObserver<AppendEntriesRequestProto> stream =
                RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(responses);
        stream.onNext(request.build());
        stream.onNext(request.clearEntries().build());
        await(responses.heartbeat);
        return responses;
    }

    private static AppendEntriesReplyProto await(CompletableFuture<AppendEntriesReplyProto> response) {
        return response.orTimeout(Quorum.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private static final class Responses implements StreamObserver<AppendEntriesReplyProto> {
        final CompletableFuture<AppendEntriesReplyProto> entries = new CompletableFuture<>();
        final CompletableFuture<AppendEntriesReplyProto> heartbeat = new CompletableFuture<>();

        @Override
        public void onNext(AppendEntriesReplyProto response) {
            (response.getIsHearbeat() ? heartbeat : entries).complete(response);
        }

        @Override
        public void onError(Throwable failure) {
            entries.completeExceptionally(failure);
            heartbeat.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("The follower closed the stream"));
        }
    }
}
