package io.flotilla.broker.request.api.group;

import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.READ;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.MemberDescription;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** ACL checks and response filters for group requests. Thread-safe. */
record GroupAuthorizer(Authorizer acls) {
    <T> CompletableFuture<T> ifAllowed(
            CallContext caller, AclOperation operation, String group, Supplier<? extends CompletionStage<T>> action) {
        return acls.ifAllowed(caller, operation, Resource.group(group), action);
    }

    Optional<FlotillaError> check(CallContext caller, AclOperation operation, String group) {
        return acls.check(caller, operation, Resource.group(group));
    }

    Optional<FlotillaError> check(CallContext caller, AclOperation operation, NamedTopic topic) {
        return acls.checkTopic(caller, operation, topic.name(), topic.id());
    }

    /** A member needs READ on its group, and DESCRIBE on the topics that it names. */
    Optional<FlotillaError> checkMember(CallContext caller, String group, Collection<String> topics) {
        return check(caller, READ, group)
                .or(() -> topics.stream()
                        .flatMap(topic -> acls.check(caller, DESCRIBE, Resource.topic(topic)).stream())
                        .findFirst());
    }

    /** The groups that the caller may describe, or all groups if it has DESCRIBE on the cluster. */
    <G> List<G> listable(List<G> groups, Function<G, String> name, CallContext caller) {
        boolean all = acls.allows(caller, DESCRIBE, Resource.CLUSTER);
        return groups.stream()
                .filter(group -> all || acls.allows(caller, DESCRIBE, Resource.group(name.apply(group))))
                .toList();
    }

    /** Removes the topics that the member may not describe, which a regex subscription can match. */
    Assignment visible(Assignment assignment, CallContext caller) {
        return new Assignment(
                assignment.memberEpoch(),
                assignment.topics().stream()
                        .filter(topic -> acls.mayDescribeTopic(caller, topic.topic()))
                        .toList(),
                assignment.heartbeatIntervalMs(),
                assignment.sessionTimeoutMs(),
                assignment.pending(),
                assignment.confirmed());
    }

    /** Throws unless the group is classic, or the caller may describe all topics that are assigned to its members. */
    GroupDescription requireVisible(GroupDescription group, CallContext caller) {
        if (group.classic().isEmpty()
                && group.members().stream()
                        .flatMap(member -> Stream.concat(member.assigned().stream(), member.target().stream()))
                        .anyMatch(topic -> !acls.mayDescribeTopic(caller, topic.topic()))) {
            throw FlotillaError.notApplied(
                            ErrorCode.TOPIC_AUTHORIZATION_FAILED,
                            "the group has topics that this client may not describe")
                    .exception();
        }
        return group;
    }

    io.flotilla.proto.v1.GroupDescription visible(io.flotilla.proto.v1.GroupDescription group, CallContext caller) {
        if (acls.isUnrestricted(caller.principal())) {
            return group;
        }
        Predicate<String> topics = topic -> acls.mayDescribeTopic(caller, topic);
        var shown = group.toBuilder()
                .clearOffsets()
                .addAllOffsets(group.getOffsetsList().stream()
                        .filter(offset -> topics.test(offset.getTopic().getName()))
                        .toList())
                .clearUncommitted()
                .addAllUncommitted(group.getUncommittedList().stream()
                        .filter(partition -> topics.test(partition.getTopic().getName()))
                        .toList());
        for (MemberDescription.Builder member : shown.getMembersBuilderList()) {
            MemberDescription all = member.build();
            member.clearAssigned()
                    .addAllAssigned(visible(all.getAssignedList(), topics))
                    .clearTarget()
                    .addAllTarget(visible(all.getTargetList(), topics));
            member.getSubscriptionBuilder()
                    .clearTopics()
                    .addAllTopics(all.getSubscription().getTopicsList().stream()
                            .filter(topics)
                            .toList());
        }
        return shown.build();
    }

    private static List<GroupPartitions> visible(List<GroupPartitions> partitions, Predicate<String> topics) {
        return partitions.stream()
                .filter(each -> topics.test(each.getTopic().getName()))
                .toList();
    }
}
