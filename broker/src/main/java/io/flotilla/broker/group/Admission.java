package io.flotilla.broker.group;

import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Checks joins and new subscriptions against the broker's quota, and reserves what fits. Stateless. */
final class Admission {
    private Admission() {}

    static Optional<FlotillaError> join(JoinParams join, GroupContext context) {
        Group group = context.groups().named(join.group());
        String replaced = Objects.requireNonNullElse(MemberValidation.instanceOwner(join, group), join.memberId());
        return context.groups()
                .usage()
                .checkGroup(group)
                .or(() -> subscription(join.group(), replaced, join.subscription(), context));
    }

    static Optional<FlotillaError> subscription(
            String name, String memberId, Subscription subscription, GroupContext context) {
        Group group = context.groups().named(name);
        StoredMember stored = group == null ? null : group.member(memberId);
        if (stored != null && stored.config().subscription().equals(subscription)) {
            return Optional.empty();
        }
        int partitions = TargetAssignments.subscribedPartitions(List.of(subscription), context);
        return context.groups().usage().admitMember(name, stored, subscription, partitions);
    }
}
