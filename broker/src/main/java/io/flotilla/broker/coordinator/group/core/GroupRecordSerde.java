package io.flotilla.broker.coordinator.group.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.GroupKey;
import io.flotilla.proto.internal.v1.GroupMemberKey;
import io.flotilla.proto.internal.v1.GroupMemberValue;
import io.flotilla.proto.internal.v1.GroupOffsetKey;
import io.flotilla.proto.internal.v1.GroupOffsetValue;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.GroupTargetKey;
import io.flotilla.proto.internal.v1.GroupTargetValue;
import io.flotilla.proto.internal.v1.GroupValue;
import io.flotilla.proto.internal.v1.PartitionCountsValue;
import io.flotilla.proto.internal.v1.PendingOffsetKey;
import io.flotilla.proto.internal.v1.PendingOffsetValue;
import io.flotilla.proto.internal.v1.StoredMemberLease;
import io.flotilla.proto.internal.v1.StoredPartitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Serializes and parses the records of the offsets topic. Equal values have equal bytes. Stateless. */
final class GroupRecordSerde {
    private GroupRecordSerde() {}

    static CoordinatorRecord encode(StateChange change) {
        GroupRecordValue value = value(change);
        return new CoordinatorRecord(key(change).toByteArray(), value == null ? null : value.toByteArray());
    }

    /** Empty for the record of a share group or an owner, or a type that this version does not know. */
    static Optional<StateChange> decode(CoordinatorRecord record) {
        try {
            byte[] bytes = record.value();
            return decode(
                    GroupRecordKey.parseFrom(record.key()), bytes == null ? null : GroupRecordValue.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid group record in __consumer_offsets: " + e.getMessage(), e);
        }
    }

    private static Optional<StateChange> decode(GroupRecordKey key, @Nullable GroupRecordValue value) {
        return switch (key.getKindCase()) {
            case GROUP ->
                Optional.of(new StateChange.Header(
                        key.getGroup().getGroup(), value == null ? null : header(value.getGroup())));
            case MEMBER ->
                Optional.of(new StateChange.Member(
                        key.getMember().getGroup(),
                        key.getMember().getMemberId(),
                        value == null ? null : member(value.getMember())));
            case TARGET ->
                Optional.of(new StateChange.Target(
                        key.getTarget().getGroup(),
                        key.getTarget().getMemberId(),
                        value == null ? null : partitions(value.getTarget().getPartitionsList())));
            case OFFSET ->
                Optional.of(new StateChange.Offset(
                        key.getOffset().getGroup(),
                        new PartitionId(
                                topic(key.getOffset().getTopicId()),
                                key.getOffset().getPartition()),
                        value == null ? null : offset(value.getOffset())));
            case CLASSIC ->
                Optional.of(new StateChange.Classic(
                        key.getClassic().getGroup(),
                        value == null ? null : GenerationSerde.decode(value.getClassic())));
            case PARTITION_COUNTS ->
                Optional.of(new StateChange.PartitionCounts(
                        key.getPartitionCounts().getGroup(),
                        value == null ? null : counts(value.getPartitionCounts())));
            case PENDING -> Optional.of(pending(key.getPending(), value));
            case SHARE_GROUP, SHARE_HEAD, SHARE_PAGE, SHARE_EPOCH, OWNER, KIND_NOT_SET -> Optional.empty();
        };
    }

    private static StateChange pending(PendingOffsetKey key, @Nullable GroupRecordValue value) {
        return new StateChange.Pending(
                key.getOffset().getGroup(),
                new PartitionId(
                        topic(key.getOffset().getTopicId()), key.getOffset().getPartition()),
                new TransactionRef(key.getProducerId(), key.getProducerEpoch(), key.getTransactionNumber()),
                value == null
                        ? null
                        : new PendingOffsets.Value(
                                offset(value.getPending().getOffset()),
                                value.getPending().getOrder()));
    }

    private static GroupOffsetKey key(String group, PartitionId partition) {
        return GroupOffsetKey.newBuilder()
                .setGroup(group)
                .setTopicId(bytes(partition.topic()))
                .setPartition(partition.partition())
                .build();
    }

    private static GroupRecordKey key(StateChange change) {
        GroupRecordKey.Builder key = GroupRecordKey.newBuilder();
        if (change instanceof StateChange.Header) {
            key.setGroup(GroupKey.newBuilder().setGroup(change.group()));
        } else if (change instanceof StateChange.Classic) {
            key.setClassic(GroupKey.newBuilder().setGroup(change.group()));
        } else if (change instanceof StateChange.PartitionCounts) {
            key.setPartitionCounts(GroupKey.newBuilder().setGroup(change.group()));
        } else if (change instanceof StateChange.Member member) {
            key.setMember(GroupMemberKey.newBuilder().setGroup(change.group()).setMemberId(member.memberId()));
        } else if (change instanceof StateChange.Target target) {
            key.setTarget(GroupTargetKey.newBuilder().setGroup(change.group()).setMemberId(target.memberId()));
        } else if (change instanceof StateChange.Offset offset) {
            key.setOffset(key(change.group(), offset.partition()));
        } else if (change instanceof StateChange.Pending pending) {
            key.setPending(PendingOffsetKey.newBuilder()
                    .setOffset(key(change.group(), pending.partition()))
                    .setProducerId(pending.transaction().producerId())
                    .setProducerEpoch(pending.transaction().producerEpoch())
                    .setTransactionNumber(pending.transaction().number()));
        }
        return key.build();
    }

    private static @Nullable GroupRecordValue value(StateChange change) {
        GroupRecordValue.Builder value = GroupRecordValue.newBuilder();
        if (change instanceof StateChange.Header header && header.value() != null) {
            return value.setGroup(message(header.value())).build();
        }
        if (change instanceof StateChange.Classic classic && classic.value() != null) {
            return value.setClassic(GenerationSerde.encode(classic.value())).build();
        }
        if (change instanceof StateChange.PartitionCounts counts && counts.value() != null) {
            return value.setPartitionCounts(message(counts.value())).build();
        }
        if (change instanceof StateChange.Member member && member.value() != null) {
            return value.setMember(message(member.value())).build();
        }
        if (change instanceof StateChange.Target target && target.value() != null) {
            return value.setTarget(GroupTargetValue.newBuilder().addAllPartitions(messages(target.value())))
                    .build();
        }
        if (change instanceof StateChange.Offset offset && offset.value() != null) {
            return value.setOffset(message(offset.value())).build();
        }
        if (change instanceof StateChange.Pending pending && pending.value() != null) {
            return value.setPending(PendingOffsetValue.newBuilder()
                            .setOffset(message(pending.value().offset()))
                            .setOrder(pending.value().order()))
                    .build();
        }
        return null;
    }

    private static GroupValue message(StoredHeader header) {
        return GroupValue.newBuilder()
                .setEpoch(header.epoch())
                .setAssignmentEpoch(header.assignmentEpoch())
                .setAssignor(header.assignor())
                .setEmptySinceMs(header.emptySinceMs())
                .build();
    }

    private static StoredHeader header(GroupValue message) {
        return new StoredHeader(
                message.getEpoch(), message.getAssignmentEpoch(), message.getAssignor(), message.getEmptySinceMs());
    }

    private static GroupMemberValue message(StoredMember member) {
        StoredMember.MemberConfig config = member.config();
        GroupMemberValue.Builder message = GroupMemberValue.newBuilder()
                .setClientId(config.clientId())
                .addAllSubscribedTopics(config.subscription().topics())
                .setAssignor(config.assignor())
                .setSessionTimeoutMs(config.sessionTimeoutMs())
                .setRebalanceTimeoutMs(config.rebalanceTimeoutMs())
                .setClassic(config.classic())
                .setEpoch(member.epoch())
                .setPreviousEpoch(member.previousEpoch())
                .addAllAssigned(messages(member.assigned()))
                .addAllRevoking(messages(member.revoking()));
        config.instanceId().ifPresent(message::setInstanceId);
        config.rack().ifPresent(message::setRack);
        config.lease()
                .ifPresent(lease -> message.getLeaseBuilder()
                        .setBrokerId(lease.brokerId())
                        .setBrokerEpoch(lease.brokerEpoch())
                        .setDurationMs(lease.durationMs()));
        config.subscription().regex().ifPresent(message::setSubscribedRegex);
        return message.build();
    }

    private static StoredMember member(GroupMemberValue message) {
        StoredMember.MemberConfig config = new StoredMember.MemberConfig(
                message.hasInstanceId() ? Optional.of(message.getInstanceId()) : Optional.empty(),
                message.hasRack() ? Optional.of(message.getRack()) : Optional.empty(),
                message.getClientId(),
                new Subscription(
                        new TreeSet<>(message.getSubscribedTopicsList()),
                        message.hasSubscribedRegex() ? Optional.of(message.getSubscribedRegex()) : Optional.empty()),
                message.getAssignor(),
                message.getSessionTimeoutMs(),
                message.getRebalanceTimeoutMs(),
                message.getClassic(),
                message.hasLease() ? Optional.of(lease(message.getLease())) : Optional.empty());
        return new StoredMember(
                config,
                message.getEpoch(),
                message.getPreviousEpoch(),
                partitions(message.getAssignedList()),
                partitions(message.getRevokingList()));
    }

    private static MemberLease lease(StoredMemberLease message) {
        return new MemberLease(message.getBrokerId(), message.getBrokerEpoch(), message.getDurationMs());
    }

    private static GroupOffsetValue message(StoredOffset offset) {
        GroupOffsetValue.Builder message = GroupOffsetValue.newBuilder()
                .setOffset(offset.offset())
                .setMetadata(offset.metadata())
                .setCommitTimeMs(offset.commitTimeMs())
                .setRetentionMs(offset.retentionMs())
                .setCopied(offset.copied());
        offset.leaderEpoch().ifPresent(message::setLeaderEpoch);
        return message.build();
    }

    private static StoredOffset offset(GroupOffsetValue message) {
        return new StoredOffset(
                message.getOffset(),
                message.hasLeaderEpoch() ? OptionalInt.of(message.getLeaderEpoch()) : OptionalInt.empty(),
                message.getMetadata(),
                message.getCommitTimeMs(),
                message.getRetentionMs(),
                message.getCopied());
    }

    private static PartitionCountsValue message(SortedMap<TopicId, Integer> counts) {
        PartitionCountsValue.Builder message = PartitionCountsValue.newBuilder();
        counts.forEach((topic, count) ->
                message.addTopicsBuilder().setTopicId(bytes(topic)).setPartitions(count));
        return message.build();
    }

    private static SortedMap<TopicId, Integer> counts(PartitionCountsValue message) {
        SortedMap<TopicId, Integer> counts = new TreeMap<>();
        message.getTopicsList().forEach(count -> counts.put(topic(count.getTopicId()), count.getPartitions()));
        return counts;
    }

    private static List<StoredPartitions> messages(PartitionSet partitions) {
        List<StoredPartitions> messages = new ArrayList<>();
        partitions
                .byTopic()
                .forEach((topic, numbers) -> messages.add(StoredPartitions.newBuilder()
                        .setTopicId(bytes(topic))
                        .addAllPartitions(numbers)
                        .build()));
        return messages;
    }

    private static PartitionSet partitions(List<StoredPartitions> messages) {
        List<PartitionId> partitions = new ArrayList<>();
        for (StoredPartitions message : messages) {
            TopicId topic = topic(message.getTopicId());
            message.getPartitionsList().forEach(number -> partitions.add(new PartitionId(topic, number)));
        }
        return PartitionSet.of(partitions);
    }

    private static ByteString bytes(TopicId topic) {
        return ByteString.copyFrom(topic.bytes());
    }

    private static TopicId topic(ByteString bytes) {
        return TopicId.of(bytes.toByteArray());
    }
}
