package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.storage.truncation.EpochEnd;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a leader repeats a follower's fetch without a round trip. Each response holds one of five batches. */
class RenewedFetchTest implements ReplicaResponseCallback {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);
    private final List<ReplicaResponse> responses = new ArrayList<>();
    private boolean spareCredit = true;

    @Test
    void oneFetchStreamsABacklogAsFastAsItIsSent() {
        fetchBacklog(3, 16);
        leader.after(200);
        assertThat(responses).hasSize(1);
        for (int i = 0; i < 5; i++) {
            send(last());
        }
        leader.produce(Acks.LEADER, 5);
        assertThat(responses)
                .extracting(response -> response.header().fetchOffset())
                .containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void throttledFetchIsNotRenewed() {
        fetchBacklog(3, 1);
        assertThat(last().header().fetchContinues()).isFalse();
    }

    @Test
    void fetchEndsWhenCreditIsShort() {
        fetchBacklog(2, 16);
        spareCredit = false;
        send(last());
        assertThat(last().header().fetchContinues()).isFalse();
    }

    @Test
    void followerOutsideTheIsrFetchesAgainAfterASecondSoThatANewThrottleApplies() {
        fetchBacklog(3, 16);
        leader.after(1_000);
        send(last());
        assertThat(last().header().fetchContinues()).isFalse();
    }

    @Test
    void followerInTheIsrNeedsNoFurtherFetch() {
        fetchBacklog(2, 16);
        leader.after(1_000);
        send(last());
        assertThat(responses).hasSize(2).allMatch(response -> response.header().fetchContinues());
    }

    @Test
    void endOffsetQueryEndsTheFetchOnlyAtTheLogEnd() {
        fetchBacklog(2, 16);
        leader.findOffset(OffsetSpec.LATEST);
        for (int i = 0; i < 4; i++) {
            send(last());
        }
        assertThat(responses)
                .extracting(response -> response.header().fetchContinues())
                .containsExactly(true, true, true, true, false);
    }

    @Test
    void replacedFetchIsNotRenewed() {
        fetchBacklog(2, 16);
        leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        send(last());
        assertThat(responses).hasSize(1);
    }

    private void fetchBacklog(int follower, int maxResponses) {
        for (int i = 0; i < 5; i++) {
            leader.produce(Acks.LEADER, i);
        }
        if (follower == 3) {
            leader.fetchedBy(2, 5, PartitionFixture.EPOCH); // keeps 3 below the high watermark
        }
        var fetch = new ReplicaRequestType.Fetch(0, 0, EpochEnd.NO_EPOCH, 0, 1, maxResponses, 0);
        leader.partition.onReplicaRequest(
                PartitionFixture.stream(follower),
                new ReplicaRequest(PartitionFixture.EPOCH, 40 + follower, 1, 0, fetch),
                this);
        leader.settle();
    }

    private ReplicaResponse last() {
        return responses.get(responses.size() - 1);
    }

    private void send(ReplicaResponse response) {
        response.onSent().run();
        leader.settle();
    }

    @Override
    public void onResult(ReplicaResponse response) {
        responses.add(response);
    }

    @Override
    public boolean mayRenew() {
        return spareCredit;
    }
}
