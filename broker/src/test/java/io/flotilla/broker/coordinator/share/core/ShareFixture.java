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
import java.util.stream.IntStream;

/** One share partition with its coordinator, the coordinator's log and a clock. */
final class ShareFixture {

    static final String GROUP = "workers";
    static final TopicId TOPIC = new TopicId(new UUID(1, 1));
    static final PartitionId PARTITION = new PartitionId(TOPIC, 0);

    final GroupQuota quota = GroupQuota.of(10, 0, 1 << 20);
    final List<CoordinatorRecord> log = new ArrayList<>();
    final ShareGroupConfig config;

    MetadataImage image = image(1);
    ShareGroups groups = new ShareGroups(quota, "consumers"::equals);
    SharePartition partition;
    long nowMs = 1_000_000;

    /** @param configs names and values, alternating */
    ShareFixture(String... configs) {
        Map<String, String> overrides = new TreeMap<>();
        for (int i = 0; i < configs.length; i += 2) {
            overrides.put(configs[i], configs[i + 1]);
        }
        config = ShareGroupConfig.of(overrides);
        groups.loaded(image);
        partition = new SharePartition(load(GROUP, 0, 1, 0).value(), config, now());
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
        partition.onScanned(
                IntStream.range(0, keyHashes.length)
                        .mapToObj(i -> new ScannedRecord(base + i, base, nowMs, 0, keyHashes[i], 100))
                        .toList(),
                base + keyHashes.length,
                1,
                now());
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
        return partition
                .locks()
                .acknowledge(new LockAck(offset, lock.lockId(), action), now())
                .map(FlotillaError::code);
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
        return append(groups.write(
                GROUP, write.setPartition(ShareGroups.message(PARTITION)).build()));
    }

    void commit() {
        partition
                .progress()
                .takeWrites()
                .forEach(write -> assertThat(write(write).error()).isNull());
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
