package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a leader and a follower handle a fetch that gets several responses. */
class PipelinedFetchTest {
    private final List<ReplicaResponseHeader> responses = new ArrayList<>();

    @Test
    void leaderSendsAppendsWithoutWaitingForTheNextFetch() {
        var leader = fetchedBy(PartitionFixture.synced().leads(1, 2), 1 << 20, 3);
        for (int i = 0; i < 4; i++) {
            leader.produce(Acks.ALL, i);
        }
        assertThat(responses)
                .extracting(ReplicaResponseHeader::fetchOffset, ReplicaResponseHeader::fetchContinues)
                .containsExactly(tuple(0L, true), tuple(1L, true), tuple(2L, false));
    }

    @Test
    void sentRecordsAreCommittedOnlyOnceReported() {
        var leader = fetchedBy(PartitionFixture.synced().leads(1, 2), 1 << 20, 16);
        var ack = leader.produce(Acks.ALL, 1);
        leader.produce(Acks.ALL, 2);
        assertThat(ack.isPending()).isTrue();
        assertThat(leader.reports(2, 1).status().highWatermark()).isEqualTo(1);
    }

    @Test
    void maxBytesEndsTheFetch() {
        fetchedBy(PartitionFixture.synced().leads(1, 2), 100, 16).produce(Acks.ALL, 1);
        assertThat(responses).extracting(ReplicaResponseHeader::fetchContinues).containsExactly(false);
    }

    @Test
    void endOffsetQueryEndsTheFetchSoThatTheFollowerConfirmsTheLeaderEpoch() {
        fetchedBy(PartitionFixture.synced().leads(1, 2), 1 << 20, 16).findOffset(OffsetSpec.LATEST);
        assertThat(responses)
                .extracting(ReplicaResponseHeader::round, ReplicaResponseHeader::fetchContinues)
                .containsExactly(tuple(1L, false));
    }

    @Test
    void syncedFollowerSendsOneReportAfterItsFsync() {
        var follower = PartitionFixture.synced().holdingSyncs().follows(2, EPOCH);
        ReplicaRequest fetch = follower.lastSent();
        receive(follower, fetch, 0, TestBatches.stored(0, EPOCH, 1, 2));
        assertThat(follower.sent).containsExactly(fetch);

        follower.syncsFinish();
        assertThat(follower.sent)
                .extracting(ReplicaRequest::type)
                .containsExactly(fetch.type(), new ReplicaRequestType.Report(2));
    }

    @Test
    void replicatedFollowerReportsEachResponse() {
        var follower = PartitionFixture.replicated().follows(2, EPOCH);
        ReplicaRequest fetch = follower.lastSent();
        receive(follower, fetch, 0, TestBatches.stored(0, EPOCH, 1));
        receive(follower, fetch, 1, TestBatches.stored(1, EPOCH, 2));
        assertThat(follower.sent)
                .extracting(ReplicaRequest::type)
                .containsExactly(fetch.type(), new ReplicaRequestType.Report(1), new ReplicaRequestType.Report(2));
    }

    @Test
    void followerIgnoresTheRestOfAFetchAfterAnInvalidResponse() {
        var follower = PartitionFixture.synced().follows(2, EPOCH);
        ReplicaRequest fetch = follower.lastSent();
        receive(follower, fetch, 0, ByteBuffer.allocate(10));
        int events = follower.events.size();
        receive(follower, fetch, 1, TestBatches.stored(1, EPOCH, 2));
        assertThat(follower.events).hasSize(events);

        follower.after(1_000);
        assertThat(follower.lastFetch().logEnd()).isZero();
        assertThat(follower.lastSent().session()).isGreaterThan(fetch.session());
    }

    private PartitionFixture fetchedBy(PartitionFixture leader, int maxBytes, int maxResponses) {
        var fetch = new ReplicaRequestType.Fetch(0, 0, EpochEnd.NO_EPOCH, 0, maxBytes, maxResponses, 0);
        leader.partition.onReplicaRequest(
                PartitionFixture.stream(2),
                new ReplicaRequest(EPOCH, 42, 1, 0, fetch),
                response -> responses.add(response.header()));
        return leader.settle();
    }

    private static void receive(PartitionFixture follower, ReplicaRequest fetch, long offset, ByteBuffer batches) {
        var header = new ReplicaResponseHeader(
                EPOCH, fetch.session(), offset, 0, 0, 0, null, null, null, null, true, 0, TrashMark.NONE);
        follower.partition.onResponse(2, new ReceivedResponse(header, batches), () -> {});
        follower.settle();
    }
}
