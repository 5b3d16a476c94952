package io.flotilla.broker.replication.fetcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.ReplicaPosition;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The wire format of followers' requests. */
class ReplicaMessagesTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 2)), 3);

    private static ReplicaRequest requestOf(ReplicaRequestType type) {
        return new ReplicaRequest(4, 5, 6, 7, type);
    }

    @Test
    void everyRequestTypeSurvivesARoundTrip() {
        for (ReplicaRequestType type : List.of(
                new ReplicaRequestType.Fetch(9, 8, 7, 6, 5),
                new ReplicaRequestType.Fetch(9, 8, 7, 6, 5, 4, 3),
                new ReplicaRequestType.EpochEndOf(3),
                new ReplicaRequestType.Report(12),
                new ReplicaRequestType.CorruptionReport(0, 12),
                new ReplicaRequestType.CorruptionReport(11, 0),
                new ReplicaRequestType.Stop())) {
            ReplicaPosition sent = ReplicaMessages.position(PARTITION, requestOf(type));
            assertThat(ReplicaMessages.partition(sent)).isEqualTo(PARTITION);
            assertThat(ReplicaMessages.request(sent)).isEqualTo(requestOf(type));
        }
    }

    @Test
    void olderLeaderReadsACorruptionReportAsAnOffsetReport() {
        ReplicaPosition sent =
                ReplicaMessages.position(PARTITION, requestOf(new ReplicaRequestType.CorruptionReport(11, 12)));
        assertThat(sent.getWishCase()).isEqualTo(ReplicaPosition.WishCase.REPORT);
        assertThat(sent.getReport().getReportedOffset()).isEqualTo(12);
    }
}
