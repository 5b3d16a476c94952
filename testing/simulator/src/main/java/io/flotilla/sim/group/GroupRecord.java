package io.flotilla.sim.group;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GroupMemberValue;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.StoredPartitions;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** One decoded record of the offsets topic: a new value for its key, or a tombstone. */
public sealed interface GroupRecord {
    /** The suffix in a commit's metadata that marks it as made after its partition was revoked. */
    String LATE = " late";

    String group();

    /** Whether the record is a tombstone. */
    boolean removed();

    /** The group's epochs. */
    record Header(String group, boolean removed, int epoch, int assignmentEpoch) implements GroupRecord {}

    /**
     * A member's state.
     *
     * @param held its assigned partitions, and those that it has not finished revoking
     */
    record Member(String group, String id, boolean removed, int epoch, TreeSet<PartitionId> held, String clientId)
            implements GroupRecord {}

    /**
     * A committed offset.
     *
     * @param author the member named in the commit's metadata
     * @param late whether the metadata marks it as made after the partition was revoked
     */
    record Offset(String group, PartitionId partition, boolean removed, long offset, String author, boolean late)
            implements GroupRecord {}

    /**
     * Decodes a record; empty for target assignments, classic group metadata and pending offsets, which the checks do
     * not use.
     */
    static Optional<GroupRecord> of(RecordReader record) {
        byte[] key = record.keyBytes();
        byte[] value = record.valueBytes();
        if (key == null) {
            return Optional.empty();
        }
        try {
            boolean removed = value == null;
            return of(
                    GroupRecordKey.parseFrom(key),
                    removed,
                    value == null ? GroupRecordValue.getDefaultInstance() : GroupRecordValue.parseFrom(value));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid group record: " + e.getMessage(), e);
        }
    }

    private static Optional<GroupRecord> of(GroupRecordKey key, boolean removed, GroupRecordValue value) {
        return switch (key.getKindCase()) {
            case GROUP ->
                Optional.of(new Header(
                        key.getGroup().getGroup(),
                        removed,
                        value.getGroup().getEpoch(),
                        value.getGroup().getAssignmentEpoch()));
            case MEMBER ->
                Optional.of(new Member(
                        key.getMember().getGroup(),
                        key.getMember().getMemberId(),
                        removed,
                        value.getMember().getEpoch(),
                        held(value.getMember()),
                        value.getMember().getClientId()));
            case OFFSET ->
                Optional.of(new Offset(
                        key.getOffset().getGroup(),
                        new PartitionId(
                                Ids.topic(key.getOffset().getTopicId()),
                                key.getOffset().getPartition()),
                        removed,
                        value.getOffset().getOffset(),
                        author(value.getOffset().getMetadata()),
                        value.getOffset().getMetadata().endsWith(LATE)));
            case TARGET,
                    CLASSIC,
                    PENDING,
                    SHARE_GROUP,
                    SHARE_HEAD,
                    SHARE_PAGE,
                    SHARE_EPOCH,
                    OWNER,
                    PARTITION_COUNTS,
                    KIND_NOT_SET -> Optional.empty();
        };
    }

    private static String author(String metadata) {
        return metadata.endsWith(LATE) ? metadata.substring(0, metadata.length() - LATE.length()) : metadata;
    }

    private static TreeSet<PartitionId> held(GroupMemberValue member) {
        TreeSet<PartitionId> held = new TreeSet<>();
        add(member.getAssignedList(), held);
        add(member.getRevokingList(), held);
        return held;
    }

    private static void add(List<StoredPartitions> stored, TreeSet<PartitionId> into) {
        for (StoredPartitions topic : stored) {
            for (int partition : topic.getPartitionsList()) {
                into.add(new PartitionId(Ids.topic(topic.getTopicId()), partition));
            }
        }
    }
}
