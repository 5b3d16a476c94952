package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.share.ShareLogReader;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.mirror.MirrorTail;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MirrorAppendTest {
    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    private final PartitionId id = leader.partition.id();
    private final MirrorLogs logs = new MirrorLogs(new DataPath(
            new MetadataPartitionResolver(
                    1, () -> MetadataImage.EMPTY, any -> Optional.of(leader.partition), (broker, listener) -> ""),
            null,
            leader.clock,
            leader.readers,
            null,
            "none"));

    @BeforeEach
    void mirrored() {
        configure(true, Map.of());
    }

    @Test
    void appendCompletesOnceItIsCommitted() {
        leader.leadsWith(EPOCH, 1, 2, 1, 2);

        var append = append(0, 1, 2);

        assertThat(append).isNotDone();
        assertThat(await(logs.position(id, EPOCH))).isEqualTo(new MirrorLogs.Position(0, 2, 0));
        leader.fetchedBy(2, 2, EPOCH);
        assertThat(append).isCompletedWithValue(2L);
    }

    @Test
    void appendNeedsTheLogEndAndTheLeaderEpoch() {
        await(append(0, 1));

        assertFails(append(0, 1), ErrorCode.OFFSET_MISMATCH);
        assertFails(append(2, 3), ErrorCode.OFFSET_MISMATCH);
        leader.leadsWith(EPOCH + 1, 1, 1, 1);
        assertFails(append(1, 2), ErrorCode.FENCED_LEADER_EPOCH);
        assertFails(logs.advanceLogStart(id, EPOCH, 1), ErrorCode.FENCED_LEADER_EPOCH);
        leader.follows(2, EPOCH + 2);
        assertFails(append(1, 2), ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(leader.log().logEnd()).isEqualTo(1);
    }

    @Test
    void appendNeedsMinIsrAndDiskSpace() {
        leader.leadsWith(EPOCH, 1, 2, 1);
        assertFails(append(0, 1), ErrorCode.NOT_ENOUGH_REPLICAS);

        leader.storage.disk().limitFreeBytes(PartitionFixture.FREE_BYTES_MIN - 1);
        leader.space.refresh();
        assertFails(append(0, 1), ErrorCode.KAFKA_STORAGE_ERROR);
    }

    @Test
    void topicRulesForRecordsDoNotApply() {
        configure(true, Map.of("message.timestamp.type", "LogAppendTime", "cleanup.policy", "compact"));

        await(append(0, 1));

        assertThat(TestBatches.timesMs(leader.consume(0, 0).get().records().copy()))
                .containsExactly(1_001L);
    }

    @Test
    void promotionSwitchesFromTheMirrorToProducers() {
        await(append(0, 1));
        assertThat(leader.produce(Acks.ALL, 9).outcome()).isEqualTo(Outcome.NOT_APPLIED);

        configure(false, Map.of());

        assertFails(append(1, 2), ErrorCode.POLICY_VIOLATION);
        assertThat(leader.produce(Acks.ALL, TestBatches.idempotent(7, 0, 9))
                        .get()
                        .baseOffset())
                .isEqualTo(1);
    }

    @Test
    void markerOfALocalTransactionTakesNoOffset() {
        assertThat(leader.writeMarker(new TransactionMarker(7, 0, false, 0, 0, 1, TransactionMarker.NO_OFFSET))
                        .get()
                        .duplicate())
                .isTrue();

        assertThat(leader.log().logEnd()).isZero();
    }

    @Test
    void emptyLogStartsAtAnyOffsetAlsoAfterAnInterruptedAttempt() {
        long start = 10_000_000_000L;
        await(logs.append(id, EPOCH, filler(0, start, -1)));

        assertThat(await(logs.startAt(id, EPOCH, start))).isTrue();

        assertThat(await(append(start, 1))).isEqualTo(start + 1);
        assertThat(leader.log().logStart()).isEqualTo(start);
        assertThat(leader.traffic)
                .filteredOn(line -> line.matches("appended [1-9].*"))
                .hasSize(1);
        assertThat(leader.log().view().extents()).hasSize(1);
    }

    @Test
    void logThatHasHadRecordsDoesNotSkipOffsets() {
        await(append(0, 1));
        assertThat(await(logs.startAt(id, EPOCH, 50))).isFalse();

        assertThat(await(logs.advanceLogStart(id, EPOCH, 50))).isEqualTo(1);
        assertThat(await(logs.startAt(id, EPOCH, 50))).isFalse();
    }

    @Test
    void tailIsFoundBehindFillers() {
        assertThat(await(logs.tail(id, EPOCH))).isEmpty();
        await(append(0, 1));
        await(append(1, 2, 3));
        await(logs.append(id, EPOCH, filler(3, 9, 1_000)));

        assertThat(await(logs.tail(id, EPOCH))).map(MirrorTail::firstOffset).contains(1L);
    }

    @Test
    void tailIsFoundInRemoteStorage() {
        await(append(0, 1));
        await(append(1, 2));
        await(logs.append(id, EPOCH, filler(2, 3, 1_000)));
        await(logs.append(id, EPOCH, filler(3, 4, 1_000)));
        var history = new RemoteHistory(leader, 3);
        assertFails(logs.tail(id, EPOCH), ErrorCode.OFFSET_NOT_AVAILABLE);

        history.open(0);
        assertThat(await(logs.tail(id, EPOCH))).map(MirrorTail::firstOffset).contains(1L);
        history.open(2);
        assertThat(await(logs.tail(id, EPOCH))).isEmpty();
    }

    @Test
    void fillersAmongOldRecordsAffectNeitherRollingNorLookupsNorRetention() {
        await(logs.append(id, EPOCH, filler(0, 5, 1_000)));
        await(append(5, 1));
        await(logs.append(id, EPOCH, filler(6, 9, 2_000)));

        var view = leader.log().view();
        assertThat(view.extents()).hasSize(1);
        assertThat(view.findByTimestamp(0, 9)).map(TimestampedOffset::offset).contains(5L);
        assertThat(view.findByTimestamp(1_500, 9)).isEmpty();
        assertThat(view.maxTimestamp(9)).map(TimestampedOffset::offset).contains(5L);
        configure(true, Map.of("retention.ms", "60000"));
        leader.partition.deleteOldSegments();
        assertThat(leader.settle().log().logStart()).isEqualTo(9);
    }

    @Test
    void shareGroupDoesNotCountAFillerAsLostRecords() {
        await(logs.append(id, EPOCH, filler(0, 5, 1_000)));

        var reader = new ShareLogReader(leader.partition.publisher().current(), true);

        assertThat(reader.scan(1, 10, MetadataImage.EMPTY.shareGroupConfig("g"), null)
                        .hidden())
                .isEqualTo(4);
    }

    private void configure(boolean mirrored, Map<String, String> configs) {
        leader.partition.configure(
                new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(configs), null, mirrored, null));
        leader.settle();
    }

    private CompletableFuture<Long> append(long baseOffset, long... values) {
        var result = logs.append(id, EPOCH, TestBatches.stored(baseOffset, 0, values));
        leader.settle();
        return result;
    }

    private static ByteBuffer filler(long from, long to, long timestampMs) {
        var writer = new MirrorBatchWriter(from, 0);
        writer.skipTo(to, timestampMs);
        return writer.finish();
    }

    private <T> T await(CompletableFuture<T> result) {
        leader.after(50);
        assertThat(result).isDone();
        return result.join();
    }

    private void assertFails(CompletableFuture<?> result, ErrorCode code) {
        assertThatThrownBy(() -> await(result))
                .cause()
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        e -> assertThat(e.error().code()).isEqualTo(code));
    }
}
