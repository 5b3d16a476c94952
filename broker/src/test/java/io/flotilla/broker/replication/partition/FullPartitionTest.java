package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.TransactionMarker;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A partition at partition.max.bytes. */
class FullPartitionTest {
    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(PartitionFixture.EPOCH, 0, 1, 1);

    @Test
    void rejectsNewRecordsButNotARetryAndResumesAtTheSameSequence() {
        configure(Map.of("partition.max.bytes", "10"));
        leader.produce(Acks.ALL, TestBatches.idempotent(7, 0, 1)).get();

        var error = leader.produce(Acks.ALL, TestBatches.idempotent(7, 1, 2)).error();

        assertThat(error.code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(error.message())
                .contains(leader.log().view().sizeBytes() + " bytes", "partition.max.bytes is 10", "raise");
        assertThat(leader.produce(Acks.ALL, TestBatches.idempotent(7, 0, 1))
                        .get()
                        .duplicate())
                .isTrue();
        leader.deletesBelow(1, 1_000);
        assertThat(leader.produce(Acks.ALL, TestBatches.idempotent(7, 1, 2))
                        .get()
                        .baseOffset())
                .isOne();
    }

    @Test
    void deletesNothingThatAGroupMayNeed() {
        configure(Map.of("partition.max.bytes", "10", "retention.bytes", "0", "retention.share.groups", "jobs"));
        leader.produce(Acks.ALL, 1, 2, 3).get();

        leader.partition.deleteOldSegments();

        assertThat(leader.settle().status().logStart()).isZero();
    }

    @Test
    void acceptsTransactionMarkers() {
        configure(Map.of("partition.max.bytes", "10"));
        leader.produce(Acks.ALL, 1).get();

        leader.writeMarker(new TransactionMarker(7, 0, false, 0, 0, 1, TransactionMarker.NO_OFFSET))
                .get();

        assertThat(leader.log().logEnd()).isEqualTo(2);
    }

    @Test
    void rejectionsAreLoggedOnceAMinute() {
        configure(Map.of("partition.max.bytes", "10"));
        leader.produce(Acks.ALL, 1).get();

        List<String> lines = CapturedLog.during(PartitionContext.class, () -> {
            for (int i = 0; i < 3; i++) {
                leader.produce(Acks.ALL, 2).error();
                leader.clock.passMs(30_000);
            }
        });

        assertThat(lines).hasSize(2).allMatch(line -> line.matches("\\[WARN].* orders-\\d+ is full.*"));
    }

    private void configure(Map<String, String> configs) {
        leader.partition.configure(new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(configs)));
        leader.settle();
    }
}
