package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import org.junit.jupiter.api.Test;

class MarkerCleanupTest {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);

    @Test
    void markersStayUntilAReplicaOutsideTheIsrHasCleanedPastThem() {
        leader.produce(Acks.ALL, 1);
        leader.produce(Acks.ALL, 2);
        var compaction = leader.log().compaction();
        compaction.checkpointCleaned(compaction.snapshot(), 2);

        cleanedBy(2, 2);
        assertThat(compaction.markerCleanupOffset()).isZero();

        cleanedBy(3, 1);
        assertThat(compaction.markerCleanupOffset()).isOne();
    }

    private void cleanedBy(int follower, long offset) {
        var fetch = new ReplicaRequestType.Fetch(offset, offset, PartitionFixture.EPOCH, 0, 1 << 20, 1, offset);
        leader.handles(follower, new ReplicaRequest(PartitionFixture.EPOCH, 40 + follower, 1, 0, fetch));
    }
}
