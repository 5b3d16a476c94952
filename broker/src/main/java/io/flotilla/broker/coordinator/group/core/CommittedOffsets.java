package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.model.error.ErrorCode.INVALID_REQUEST;
import static io.flotilla.model.error.ErrorCode.OFFSET_METADATA_TOO_LARGE;
import static io.flotilla.model.error.ErrorCode.STALE_MEMBER_EPOCH;
import static io.flotilla.model.error.ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Commits, resets, deletes and fetches a group's offsets. Stateless.
 *
 * <p>kafkajs commits -1 and -2 to mean the log end and start, so negative offsets are stored. Native responses omit
 * them, because released clients would fetch at them.
 */
final class CommittedOffsets {
    private CommittedOffsets() {}

    /**
     * Commits the valid entries and returns an error for each other one. The member must have been validated.
     *
     * @param transaction if not null, the offsets stay pending until it ends
     */
    static List<OffsetResult> commit(
            OffsetCommit commit,
            @Nullable TransactionRef transaction,
            GroupContext context,
            DecisionBuilder builder,
            long nowMs) {
        Group group = context.groups().named(commit.group());
        List<OffsetResult> results = new ArrayList<>(commit.offsets().size());
        for (OffsetCommit.Entry sent : commit.offsets()) {
            OffsetCommit.Entry entry = commit.kafka() ? storable(sent, context) : sent;
            Optional<FlotillaError> error = validate(entry, context)
                    .or(() -> commit.kafka() ? Optional.empty() : negative(entry))
                    .or(() -> ownedByAnother(entry, commit, group, context))
                    .or(() -> entry.expected()
                            .flatMap(expected -> unmetCondition(entry, expected, commit, transaction, context)));
            error = error.or(() -> overQuota(commit.group(), List.of(entry), context));
            if (error.isEmpty() && transaction != null) {
                error = putPending(commit.group(), entry, transaction, context, builder, nowMs);
            } else if (error.isEmpty()) {
                put(commit.group(), entry, context, builder, nowMs);
            }
            results.add(new OffsetResult(entry.topic(), entry.partition(), error));
        }
        return results;
    }

    /**
     * A partition's first two pending offsets are exempt from the quota, so that a running application keeps working.
     */
    private static Optional<FlotillaError> putPending(
            String name,
            OffsetCommit.Entry entry,
            TransactionRef transaction,
            GroupContext context,
            DecisionBuilder builder,
            long nowMs) {
        TopicImage topic = Objects.requireNonNull(context.topics().find(entry.topic()));
        PartitionId partition = new PartitionId(topic.id(), entry.partition());
        Group group = context.groups().named(name);
        var value = new PendingOffsets.Value(
                stored(entry, context, nowMs),
                group == null ? 1 : group.pending().nextOrder(partition));
        Optional<FlotillaError> error =
                group == null || group.pending().of(partition).size() < 2
                        ? Optional.empty()
                        : context.groups().usage().checkOffsets(name, GroupUsage.pendingSize(value));
        if (error.isEmpty()) {
            builder.add(new StateChange.Pending(name, partition, transaction, value));
        }
        return error;
    }

    /**
     * The partitions that have pending offsets, among those wanted, and the named ones that are being restored. A
     * consumer would otherwise reset its position before the restore has stored its offset and reached it.
     *
     * @param wanted absent means all
     */
    static List<FetchedOffset> unstable(
            @Nullable Group group, Optional<List<NamedPartitions>> wanted, GroupContext context) {
        Collection<PartitionId> pending =
                group == null ? List.of() : group.pending().partitions();
        if (pending.isEmpty()
                && wanted.orElse(List.of()).stream()
                        .map(named -> context.topics().find(named.topic()))
                        .noneMatch(topic -> topic != null && topic.isRestoring())) {
            return List.of();
        }
        Collection<PartitionId> partitions =
                wanted.isPresent() ? context.topics().existing(wanted.get()).all() : pending;
        return partitions.stream()
                .flatMap(partition -> context.topics().withId(partition.topic()).stream()
                        .filter(topic -> topic.isRestoring() || pending.contains(partition))
                        .map(topic -> FetchedOffset.unstable(topic.name(), topic.id(), partition.partition())))
                .toList();
    }

    /**
     * Below feature level KAFKA_PARITY, turns the commit of a negative offset into a deletion, because an older
     * coordinator would return the negative offset to native clients.
     */
    private static OffsetCommit.Entry storable(OffsetCommit.Entry entry, GroupContext context) {
        return entry.offset().orElse(0) < 0 && context.topics().featureLevel() < FeatureRange.KAFKA_PARITY
                ? entry.withoutOffset()
                : entry;
    }

    /** Sets or deletes the offsets atomically: one invalid entry rejects all. */
    static List<OffsetResult> reset(
            String group, List<OffsetCommit.Entry> entries, GroupContext context, DecisionBuilder builder, long nowMs) {
        List<OffsetResult> results = new ArrayList<>(entries.size());
        for (OffsetCommit.Entry entry : entries) {
            results.add(new OffsetResult(
                    entry.topic(), entry.partition(), validate(entry, context).or(() -> negative(entry))));
        }
        if (results.stream().anyMatch(result -> result.error().isPresent())) {
            FlotillaError notAttempted = GroupRequestValidation.error(
                    INVALID_REQUEST, "no offset was set because another entry was rejected");
            return results.stream()
                    .map(result -> result.error().isPresent()
                            ? result
                            : new OffsetResult(result.topic(), result.partition(), Optional.of(notAttempted)))
                    .toList();
        }
        entries.forEach(entry -> put(group, entry, context, builder, nowMs));
        return results;
    }

    static List<OffsetResult> delete(
            Group group,
            List<NamedPartitions> named,
            Predicate<TopicId> subscribed,
            GroupContext context,
            DecisionBuilder builder) {
        List<OffsetResult> results = new ArrayList<>();
        for (NamedPartitions partitions : named) {
            TopicImage topic = context.topics().find(partitions.topic());
            for (int partition : partitions.partitions()) {
                var entry = new OffsetCommit.Entry(
                        partitions.topic(), partition, OptionalLong.empty(), OptionalInt.empty(), "");
                Optional<FlotillaError> error = validate(entry, context);
                if (error.isEmpty() && topic != null && subscribed.test(topic.id())) {
                    error = Optional.of(GroupRequestValidation.error(
                            ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC, "the group subscribes to topic " + topic.name()));
                } else if (error.isEmpty()) {
                    put(group.name(), entry, context, builder, 0);
                }
                results.add(new OffsetResult(partitions.topic(), partition, error));
            }
        }
        return results;
    }

    /** The error if storing all of the entries would exceed the quota. */
    static Optional<FlotillaError> overQuota(String name, List<OffsetCommit.Entry> entries, GroupContext context) {
        Group group = context.groups().named(name);
        long growthBytes = 0;
        for (OffsetCommit.Entry entry : entries) {
            TopicImage topic = context.topics().find(entry.topic());
            if (topic != null
                    && entry.offset().isPresent()
                    && topic.partition(entry.partition()).isPresent()) {
                PartitionId partition = new PartitionId(topic.id(), entry.partition());
                growthBytes += Math.max(0, GroupUsage.offsetGrowth(group, partition, entry.metadata()));
            }
        }
        return context.groups().usage().checkOffsets(name, growthBytes);
    }

    /** All committed offsets of topics that exist, except negative ones. */
    static List<FetchedOffset> all(@Nullable Group group, GroupContext context) {
        return withoutNegative(stored(group, Optional.empty(), context));
    }

    /** The committed offsets of the requested partitions, except negative ones. */
    static List<FetchedOffset> of(@Nullable Group group, List<NamedPartitions> wanted, GroupContext context) {
        return withoutNegative(stored(group, Optional.of(wanted), context));
    }

    /** @param wanted absent means all */
    static List<FetchedOffset> stored(
            @Nullable Group group, Optional<List<NamedPartitions>> wanted, GroupContext context) {
        if (group == null) {
            return List.of();
        }
        return named(
                group,
                wanted.isPresent()
                        ? context.topics().existing(wanted.get()).all()
                        : group.offsets().keySet(),
                context);
    }

    private static List<FetchedOffset> withoutNegative(List<FetchedOffset> offsets) {
        return offsets.stream().filter(offset -> offset.offset() >= 0).toList();
    }

    /** Deletes the group's offsets for a deleted topic. */
    static void deleteTopicOffsets(Group group, TopicId topic, DecisionBuilder builder) {
        group.pending().discardIf(partition -> partition.topic().equals(topic), builder);
        List<PartitionId> partitions = List.copyOf(group.offsetsOf(topic).keySet());
        partitions.forEach(partition -> builder.add(new StateChange.Offset(group.name(), partition, null)));
    }

    private static List<FetchedOffset> named(Group group, Collection<PartitionId> partitions, GroupContext context) {
        List<FetchedOffset> fetched = new ArrayList<>();
        for (PartitionId partition : partitions) {
            StoredOffset offset = group.offsets().get(partition);
            TopicImage topic = context.topics().withId(partition.topic()).orElse(null);
            if (offset != null && topic != null) {
                fetched.add(new FetchedOffset(
                        topic.name(),
                        topic.id(),
                        partition.partition(),
                        offset.offset(),
                        offset.leaderEpoch(),
                        offset.metadata(),
                        offset.commitTimeMs(),
                        offset.copied()));
            }
        }
        return fetched;
    }

    private static StoredOffset stored(OffsetCommit.Entry entry, GroupContext context, long nowMs) {
        long retentionMs = context.topics().featureLevel() < FeatureRange.OFFSET_RETENTION ? 0 : entry.retentionMs();
        return new StoredOffset(
                entry.offset().orElseThrow(), entry.leaderEpoch(), entry.metadata(), nowMs, retentionMs);
    }

    private static void put(
            String group, OffsetCommit.Entry entry, GroupContext context, DecisionBuilder builder, long nowMs) {
        TopicImage topic = Objects.requireNonNull(context.topics().find(entry.topic()));
        PartitionId partition = new PartitionId(topic.id(), entry.partition());
        Group known = context.groups().named(group);
        if (entry.offset().isPresent()) {
            builder.add(new StateChange.Offset(group, partition, stored(entry, context, nowMs)));
        } else if (known != null && known.offsets().containsKey(partition)) {
            builder.add(new StateChange.Offset(group, partition, null));
        }
        if (known != null) {
            known.pending().discard(partition, Long.MAX_VALUE, builder);
        }
    }

    static Optional<FlotillaError> validate(OffsetCommit.Entry entry, GroupContext context) {
        TopicImage topic = context.topics().find(entry.topic());
        if (topic == null) {
            return Optional.of(GroupTopics.missing(entry.topic()));
        }
        if (topic.partition(entry.partition()).isEmpty()) {
            return Optional.of(GroupRequestValidation.error(
                    UNKNOWN_TOPIC_OR_PARTITION,
                    "topic " + topic.name() + " has " + topic.partitions().size()
                            + " partitions; there is no partition " + entry.partition()));
        }
        int chars = entry.metadata().length(); // as in Kafka, offset.metadata.max.bytes counts characters
        int charsMax = context.settings().offsetMetadataBytesMax();
        return chars <= charsMax
                ? Optional.empty()
                : Optional.of(GroupRequestValidation.error(
                        OFFSET_METADATA_TOO_LARGE,
                        "the metadata of " + topic.name() + "-" + entry.partition() + " has " + chars
                                + " characters; at most " + charsMax + " are allowed (offset.metadata.max.bytes)"));
    }

    /** The error unless the member owns the partition, and its committed offset is stable and in the expected range. */
    private static Optional<FlotillaError> unmetCondition(
            OffsetCommit.Entry entry,
            OffsetCommit.Expected expected,
            OffsetCommit commit,
            @Nullable TransactionRef transaction,
            GroupContext context) {
        TopicImage topic = Objects.requireNonNull(context.topics().find(entry.topic()));
        PartitionId partition = new PartitionId(topic.id(), entry.partition());
        String name = topic.name() + "-" + entry.partition() + " of group " + commit.group();
        Group group = context.groups().named(commit.group());
        StoredMember member = group == null ? null : group.member(commit.memberId());
        if (member != null
                && !member.assigned().contains(partition)
                && !member.revoking().contains(partition)) {
            return Optional.of(GroupRequestValidation.error(
                    STALE_MEMBER_EPOCH, "member " + commit.memberId() + " no longer owns " + name));
        }
        if (group != null
                && group.pending().of(partition).keySet().stream().anyMatch(other -> !other.equals(transaction))) {
            return Optional.of(GroupRequestValidation.error(
                    ErrorCode.UNSTABLE_OFFSET_COMMIT, "another transaction holds the offset of " + name + "; retry"));
        }
        StoredOffset stored = group == null ? null : group.offsets().get(partition);
        long committed = stored == null ? -1 : Math.max(-1, stored.offset());
        return committed >= expected.min() && committed <= expected.max()
                ? Optional.empty()
                : Optional.of(GroupRequestValidation.error(
                        ErrorCode.OFFSET_MISMATCH,
                        "the committed offset of " + name + " is " + committed + ", not in " + expected.min() + ".."
                                + expected.max() + ": "
                                + (committed < expected.min()
                                        ? "earlier records are not committed"
                                        : "these records are already committed")
                                + "; consume again from the committed offset"));
    }

    private static Optional<FlotillaError> negative(OffsetCommit.Entry entry) {
        return entry.offset().orElse(0) >= 0 && entry.leaderEpoch().orElse(0) >= 0
                ? Optional.empty()
                : Optional.of(GroupRequestValidation.error(
                        INVALID_REQUEST,
                        "the offset " + entry.offset().orElse(0) + " or the leader epoch "
                                + entry.leaderEpoch().orElse(0) + " of " + entry.topic() + "-" + entry.partition()
                                + " is negative"));
    }

    /**
     * A commit that was in flight while its partition was revoked must not overwrite the next owner's offset. A Kafka
     * commit with the member's current epoch is exempt: Kafka applications may commit partitions they do not own.
     */
    private static Optional<FlotillaError> ownedByAnother(
            OffsetCommit.Entry entry, OffsetCommit commit, @Nullable Group group, GroupContext context) {
        String memberId = commit.memberId();
        StoredMember member = group == null ? null : group.member(memberId);
        if (commit.kafka() && member != null && commit.memberEpoch() == member.epoch()) {
            return Optional.empty();
        }
        TopicImage topic = context.topics().find(entry.topic());
        return group != null
                        && topic != null
                        && !memberId.isEmpty()
                        && group.isOwnedByAnother(new PartitionId(topic.id(), entry.partition()), memberId)
                ? Optional.of(GroupRequestValidation.error(
                        STALE_MEMBER_EPOCH,
                        topic.name() + "-" + entry.partition() + " is assigned to another member of group "
                                + group.name() + " now"))
                : Optional.empty();
    }
}
