package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicState;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Converts a classic group with members to a {@link MixedGroup} when a native or KIP-848 member joins it. The members
 * keep their partitions, and their generation becomes their epoch. Created per decision.
 */
record ClassicUpgrade(Group group, GroupContext context) {
    private static final long RETRY_AFTER_MS = 200;

    /** Returns an error if the group cannot be converted now. */
    Optional<FlotillaError> validate() {
        int level = context.topics().featureLevel();
        if (level < FeatureRange.KAFKA_PARITY) {
            return impossible(
                    "that needs feature level " + FeatureRange.KAFKA_PARITY + ", and the cluster is at " + level);
        }
        if (!classic().protocolType().equals(ConsumerProtocol.TYPE)) {
            return impossible("its protocol type is '" + classic().protocolType() + "', not 'consumer'");
        }
        if (classic().state() != ClassicState.STABLE) { // mid-rebalance, partition owners are unknown
            return Optional.of(FlotillaError.notApplied(
                            ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
                            "classic group " + group.name() + " is rebalancing; retry")
                    .withRetryAfterMs(RETRY_AFTER_MS));
        }
        Optional<SortedMap<String, StoredMember>> members = members();
        if (members.isEmpty()) {
            return impossible("the coordinator cannot take over from its assignor '"
                    + classic().current().protocol() + "'");
        }
        long bytes = members.get().entrySet().stream()
                .mapToLong(member -> GroupUsage.bytes(group.name(), member.getKey(), member.getValue()))
                .sum();
        return context.groups().usage().admitMember(group.name(), bytes, 0);
    }

    /** Writes the conversion's records. The last one, the classic generation's tombstone, marks it as complete. */
    void run(DecisionBuilder builder, EventTime now) {
        Generation generation = classic().current();
        SortedMap<String, StoredMember> members = members().orElseThrow();
        int epoch = Math.max(group.epoch(), generation.id()) + 1;
        builder.add(new StateChange.Header(
                group.name(), new StoredHeader(epoch, group.assignmentEpoch(), "", now.wallMs())));
        for (ClassicMember each : generation.members()) {
            StoredMember member = Objects.requireNonNull(members.get(each.id()));
            builder.add(new StateChange.Member(group.name(), each.id(), member));
            if (!member.assigned().isEmpty()) {
                builder.add(new StateChange.Target(group.name(), each.id(), member.assigned()));
            }
            new Membership(context, builder, now)
                    .restoreSession(group, each.id(), member)
                    .onPolled(each.client().host());
        }
        builder.add(new StateChange.Classic(group.name(), null));
        context.sessions().targetsDueAt(group.name(), now.nanos());
    }

    /** Undoes a conversion whose records were only partly written, and which no client has therefore seen. */
    void rollBackIfIncomplete(DecisionBuilder builder) {
        if (group.storedGeneration() != null) {
            List.copyOf(group.members().keySet())
                    .forEach(memberId -> builder.add(new StateChange.Member(group.name(), memberId, null)));
        }
    }

    /**
     * The converted members. Empty if a subscription or assignment is malformed, an assignment has user data (as in
     * Kafka Streams), or two members share a partition.
     */
    private Optional<SortedMap<String, StoredMember>> members() {
        Generation generation = classic().current();
        SortedMap<String, StoredMember> members = new TreeMap<>();
        Set<PartitionId> taken = new TreeSet<>();
        for (ClassicMember member : generation.members()) {
            var subscription = ConsumerProtocol.subscription(member.metadata(generation.protocol()));
            var assigned = ConsumerProtocol.plainPartitions(member.assignment())
                    .map(partitions -> context.topics().existing(NamedPartitions.of(partitions)));
            if (subscription.isEmpty()
                    || assigned.isEmpty()
                    || !assigned.get().all().stream().allMatch(taken::add)) {
                return Optional.empty();
            }
            PartitionSet owned = context.topics()
                    .existing(NamedPartitions.of(subscription.get().owned()));
            var config = StoredMember.MemberConfig.of(member, subscription.get());
            members.put(
                    member.id(), StoredMember.joining(config, generation.id()).holding(assigned.get(), owned));
        }
        // A cooperative assignor leaves a partition unassigned while its previous owner revokes it.
        members.replaceAll((id, member) ->
                member.holding(member.assigned(), member.revoking().where(taken::add)));
        return Optional.of(members);
    }

    private ClassicGroup classic() {
        return Objects.requireNonNull(group.classic());
    }

    private Optional<FlotillaError> impossible(String reason) {
        return Optional.of(FlotillaError.notApplied(
                ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                "cannot join the classic members of group " + group.name() + ": " + reason
                        + "; stop them first, or use another group"));
    }
}
