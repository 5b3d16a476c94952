package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks joins and subscription changes against the broker's {@link GroupQuota}, and reserves memory for those that it
 * admits. Stateless.
 */
final class Admission {
    private Admission() {}

    static Optional<FlotillaError> join(JoinParams join, GroupContext context) {
        Group group = context.groups().named(join.group());
        String replaced = Objects.requireNonNullElse(MemberValidation.instanceOwner(join, group), join.memberId());
        var config = StoredMember.MemberConfig.of(join, context.settings());
        return context.groups()
                .usage()
                .checkGroup(join.group(), group)
                .or(() -> replace(join.group(), replaced, join.memberId(), config, context));
    }

    /** The member must exist. */
    static Optional<FlotillaError> subscription(
            String name, String memberId, Subscription subscription, GroupContext context) {
        Group group = Objects.requireNonNull(context.groups().named(name));
        StoredMember stored = Objects.requireNonNull(group.member(memberId));
        return replace(name, memberId, memberId, stored.config().withSubscription(subscription), context);
    }

    private static Optional<FlotillaError> replace(
            String name, String oldId, String newId, StoredMember.MemberConfig config, GroupContext context) {
        Group group = context.groups().named(name);
        StoredMember old = group == null ? null : group.member(oldId);
        long growthBytes = GroupUsage.bytes(name, newId, config) - GroupUsage.bytes(name, oldId, old);
        if (old != null && old.config().subscription().equals(config.subscription()) && growthBytes <= 0) {
            return Optional.empty();
        }
        int partitions = TargetAssignments.subscribedPartitions(List.of(config.subscription()), context);
        return context.groups().usage().admitMember(name, growthBytes, partitions);
    }
}
