package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * An offset commit request.
 *
 * @param memberId empty for a non-member, which may commit only while the group is empty
 * @param memberEpoch the last epoch that the member received; ignored for a non-member
 * @param offsets 1 to 10,000 entries
 * @param kafka whether Kafka's rules apply, which also accept an empty group id, negative offsets, the member's
 *     previous epoch and, in its current epoch, another member's partitions
 * @param classicOnly whether the request is too old for the errors of a KIP-848 member
 */
public record OffsetCommit(
        String group,
        String memberId,
        Optional<String> instanceId,
        int memberEpoch,
        List<Entry> offsets,
        boolean kafka,
        boolean classicOnly) {
    /** A commit of the native API. */
    public OffsetCommit(String group, String memberId, int memberEpoch, List<Entry> offsets) {
        this(group, memberId, Optional.empty(), memberEpoch, offsets, false, false);
    }

    /** Kafka's OffsetCommit. */
    public static OffsetCommit ofKafka(
            String group, String memberId, Optional<String> instanceId, int memberEpoch, List<Entry> offsets) {
        return new OffsetCommit(group, memberId, instanceId, memberEpoch, offsets, true, false);
    }

    public OffsetCommit asClassicOnly() {
        return new OffsetCommit(group, memberId, instanceId, memberEpoch, offsets, kafka, true);
    }

    public OffsetCommit withOffsets(List<Entry> others) {
        return new OffsetCommit(group, memberId, instanceId, memberEpoch, others, kafka, classicOnly);
    }

    /** Whether every offset is conditional. Owning the partitions then replaces the member epoch as the fence. */
    public boolean isConditional() {
        return !offsets.isEmpty()
                && offsets.stream().allMatch(entry -> entry.expected().isPresent());
    }

    public OffsetCommit {
        offsets = List.copyOf(offsets);
    }

    /**
     * The offset of one partition.
     *
     * @param offset the next offset to read; absent deletes the committed offset
     * @param leaderEpoch the epoch of the last record that was read
     * @param metadata at most offset.metadata.max.bytes characters
     * @param expected makes the commit conditional
     * @param retentionMs keeps the offset for this long, if that exceeds offsets.retention.minutes; at least 0
     */
    public record Entry(
            NamedTopic topic,
            int partition,
            OptionalLong offset,
            OptionalInt leaderEpoch,
            String metadata,
            Optional<Expected> expected,
            long retentionMs) {
        public Entry(
                NamedTopic topic,
                int partition,
                OptionalLong offset,
                OptionalInt leaderEpoch,
                String metadata,
                Optional<Expected> expected) {
            this(topic, partition, offset, leaderEpoch, metadata, expected, 0);
        }

        public Entry(NamedTopic topic, int partition, OptionalLong offset, OptionalInt leaderEpoch, String metadata) {
            this(topic, partition, offset, leaderEpoch, metadata, Optional.empty());
        }

        public Entry withRetentionMs(long ms) {
            return new Entry(topic, partition, offset, leaderEpoch, metadata, expected, ms);
        }

        public Entry withoutOffset() {
            return new Entry(topic, partition, OptionalLong.empty(), leaderEpoch, metadata, expected);
        }
    }

    /** The inclusive range in which the committed offset must be; -1 stands for none. */
    public record Expected(long min, long max) {}
}
