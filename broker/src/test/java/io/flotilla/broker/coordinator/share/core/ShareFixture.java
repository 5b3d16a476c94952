package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.WriteShareState;
import io.flotilla.proto.internal.v1.WrittenShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** One share partition with its coordinator, the coordinator's log and a clock. */
final class ShareFixture {

    static final String GROUP = "workers";
    static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";
    static final TopicId TOPIC = new TopicId(new UUID(1, 1));
    static final PartitionId PARTITION = new PartitionId(TOPIC, 0);

    final GroupQuota quota = GroupQuota.of(10, 0, 1 << 20);
    final List<CoordinatorRecord> log = new ArrayList<>();

    /** What {@link #scan(List)} has read, for rescans. */
    final Map<Long, ScannedRecord> scanned = new TreeMap<>();

    ShareGroupConfig config;
    MetadataImage image = image(1);
    ShareGroups groups = new ShareGroups(quota, "consumers"::equals);
    SharePartition partition;
    long nowMs = 1_000_000;

    /** @param configs names and values, alternating */
    ShareFixture(String... configs) {
        config = config(configs);
        groups.loaded(image);
        partition = new SharePartition(load(GROUP, 0, 1, 0).value(), config, now());
    }

    void configure(String... configs) {
        config = config(configs);
        partition.configure(config);
    }

    private static ShareGroupConfig config(String... configs) {
        Map<String, String> overrides = new TreeMap<>();
        for (int i = 0; i < configs.length; i += 2) {
            overrides.put(configs[i], configs[i + 1]);
        }
        return ShareGroupConfig.of(overrides);
    }

    static MetadataImage image(int partitions) {
        TopicImage topic = TopicImage.empty("jobs", TOPIC);
        for (int i = 0; i < partitions; i++) {
            topic = topic.withPartition(
                    i, new PartitionState(List.of(), List.of(), List.of(), 1, 1, 1, -1, PartitionPlan.NONE));
        }
        return MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.SHARE_GROUPS)
                .withTopics(TopicsImage.EMPTY.with(topic));
    }

    /** Changes the topic in the coordinator's metadata. */
    void alterTopic(UnaryOperator<TopicImage> change) {
        image = image.withTopics(
                TopicsImage.EMPTY.with(change.apply(image.topics().withId(TOPIC).orElseThrow())));
        log.addAll(groups.topicsChanged(image));
    }

    RecordLocks locks() {
        return partition.locks();
    }

    PartitionProgress progress() {
        return partition.progress();
    }

    RecordFailures failures() {
        return partition.failures();
    }

    EventTime now() {
        return new EventTime(0, nowMs);
    }

    void after(long ms) {
        nowMs += ms;
        partition.locks().tick(now());
    }

    /** Scans one batch, with a record for each key hash. */
    void scan(long... keyHashes) {
        long base = partition.progress().nextOffset();
        scan(IntStream.range(0, keyHashes.length)
                .mapToObj(i -> new ScannedRecord(base + i, base, nowMs, 0, keyHashes[i], 100))
                .toList());
    }

    void scan(List<ScannedRecord> records) {
        records.forEach(record -> scanned.put(record.offset(), record));
        partition.onScanned(records, records.getLast().offset() + 1, 1, now());
    }

    /** A batch of one record of 100 bytes, appended now. */
    ScannedRecord record(long offset, long delayMs, long keyHash) {
        return new ScannedRecord(offset, offset, nowMs, delayMs == 0 ? 0 : nowMs + delayMs, keyHash, 100);
    }

    ScannedRecord unreadable(long offset) {
        return new ScannedRecord(offset, offset, nowMs, 0, 0, 100, "unknown schema");
    }

    List<ScannedRecord> read(SharePartition.Rescan rescan) {
        return rescan.offsets().stream().map(scanned::get).toList();
    }

    void scanUnordered(int count) {
        scan(new long[count]);
    }

    Acquisition acquire(int max) {
        return acquire(null, max);
    }

    Acquisition acquire(String member, int max) {
        return partition
                .locks()
                .acquire(new AcquireParams(member, max, Integer.MAX_VALUE, 0, false), max, Long.MAX_VALUE, now());
    }

    static List<Long> offsets(Acquisition acquisition) {
        return acquisition.records().stream().map(Acquisition.Delivery::offset).toList();
    }

    Optional<ErrorCode> ack(Acquisition lock, long offset, LockAction action) {
        return ack(new LockAck(offset, lock.lockId(), action));
    }

    Optional<ErrorCode> ack(LockAck ack) {
        return locks().acknowledge(ack, now()).map(FlotillaError::code);
    }

    /** Asserts that the next record becomes available after exactly this time, and locks it. */
    Acquisition.Delivery nextDeliveryAfter(long ms) {
        if (ms > 0) {
            assertThat(locks().nextDeadlineMs()).isEqualTo(nowMs + ms);
            after(ms - 1);
            assertThat(acquire(1).records()).isEmpty();
            after(1);
        }
        List<Acquisition.Delivery> delivered = acquire(1).records();
        assertThat(delivered).hasSize(1);
        return delivered.getFirst();
    }

    ShareDecision<LoadedShareState> load(String group, int number, int leaderEpoch, long initialOffset) {
        return append(groups.load(
                group,
                LoadShareState.newBuilder()
                        .setPartition(ShareGroups.message(new PartitionId(TOPIC, number)))
                        .setLeaderEpoch(leaderEpoch)
                        .setInitialOffset(initialOffset)
                        .build()));
    }

    ShareDecision<WrittenShareState> write(WriteShareState.Builder write) {
        assertThat(write.getPagesList()).as("as mirrors and restores require").allMatch(SharePages::isWellFormed);
        return append(groups.write(
                GROUP, write.setPartition(ShareGroups.message(PARTITION)).build()));
    }

    void commit() {
        partition
                .progress()
                .takeWrites()
                .forEach(write -> assertThat(write(write).error()).isNull());
    }

    /** Commits, and returns what the coordinator then reports. */
    SharePartitionSummary stored() {
        commit();
        return groups.describe(GROUP, now()).value().partitions().getFirst();
    }

    <R> ShareDecision<R> append(ShareDecision<R> decision) {
        log.addAll(decision.records());
        return decision;
    }

    /** Replaces the coordinator and the leader. */
    void failOver() {
        groups.release();
        groups = new ShareGroups(quota, "consumers"::equals);
        log.forEach(groups::replay);
        log.addAll(groups.loaded(image));
        partition = new SharePartition(load(GROUP, 0, 2, 0).value(), config, now());
    }
}
