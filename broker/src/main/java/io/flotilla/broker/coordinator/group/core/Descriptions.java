package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicState;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.ClassicView;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription.Member;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Builds the results of describe and list requests. Stateless. */
final class Descriptions {
    private Descriptions() {}

    static GroupDescription describe(Group group, GroupContext context) {
        ClassicGroup classic = group.classic();
        if (classic != null) {
            return describe(group, classic.current(), context);
        }
        List<Member> members = new ArrayList<>();
        group.members().forEach((memberId, member) -> members.add(describe(group, memberId, member, context)));
        StoredHeader header = group.header();
        return new GroupDescription(
                group.name(),
                group.state(),
                group.epoch(),
                group.assignmentEpoch(),
                header == null ? "" : header.assignor(),
                members,
                CommittedOffsets.all(group, context),
                classicView(group, false));
    }

    /** Reports the generation as the group, assignment and member epoch. Only consumers' assignments can be decoded. */
    private static GroupDescription describe(Group group, Generation generation, GroupContext context) {
        boolean consumers = generation.protocolType().equals(ConsumerProtocol.TYPE);
        List<Member> members = new ArrayList<>();
        for (ClassicMember member : generation.members()) {
            List<TopicPartitions> assigned = consumers ? assigned(member, context) : List.of();
            SortedSet<String> topics = consumers ? subscription(member).orElseGet(TreeSet::new) : new TreeSet<>();
            members.add(new Member(
                    member.id(),
                    member.instanceId(),
                    Optional.empty(),
                    member.client().id(),
                    member.client().host(),
                    generation.id(),
                    new Subscription(topics, Optional.empty()),
                    assigned,
                    assigned,
                    true,
                    true));
        }
        members.sort(Comparator.comparing(Member::memberId));
        return new GroupDescription(
                group.name(),
                group.state(),
                generation.id(),
                generation.id(),
                generation.protocol(),
                members,
                CommittedOffsets.all(group, context),
                classicView(group, true));
    }

    private static List<TopicPartitions> assigned(ClassicMember member, GroupContext context) {
        return ConsumerProtocol.partitions(member.assignment())
                .map(partitions -> context.topics().names(context.topics().existing(NamedPartitions.of(partitions))))
                .orElse(List.of());
    }

    /** Reads only the first protocol, because a consumer subscribes to the same topics in all of them. */
    static Optional<SortedSet<String>> subscription(ClassicMember member) {
        return ConsumerProtocol.topics(member.protocols().get(0).metadata());
    }

    private static Optional<ClassicView> classicView(Group group, boolean withMembers) {
        ClassicGroup classic = group.classic();
        if (classic == null && group.header() != null) {
            return Optional.empty();
        }
        if (classic != null && withMembers) {
            return Optional.of(new ClassicView(classic.state(), classic.current()));
        }
        return Optional.of(new ClassicView(
                classic == null ? ClassicState.EMPTY : classic.state(),
                new Generation(classic == null ? "" : classic.protocolType(), 0, "", "", List.of(), 0)));
    }

    /**
     * Selects the topics that members subscribe to, or all if a subscription is unreadable. Absent if the members do
     * not use the consumer protocol.
     */
    static Optional<Predicate<TopicId>> subscribedTopics(Group group, GroupContext context) {
        List<Subscription> subscriptions = new ArrayList<>(group.subscriptions());
        ClassicGroup classic = group.classic();
        if (classic != null) {
            for (ClassicMember member : classic.current().members()) {
                Optional<SortedSet<String>> topics = subscription(member);
                if (!classic.protocolType().equals(ConsumerProtocol.TYPE)) {
                    return Optional.empty();
                } else if (topics.isEmpty()) {
                    return Optional.of(any -> true);
                }
                subscriptions.add(new Subscription(topics.get(), Optional.empty()));
            }
        }
        SortedSet<TopicId> topics = new TreeSet<>();
        subscriptions.forEach(subscription -> topics.addAll(context.patterns().resolve(subscription)));
        return Optional.of(topics::contains);
    }

    static List<ListedGroup> list(Set<GroupState> states, GroupContext context) {
        return context.groups().all().stream()
                .map(group -> new ListedGroup(group.name(), group.state(), classicView(group, false)))
                .filter(listed -> states.isEmpty() || states.contains(listed.state()))
                .toList();
    }

    private static Member describe(Group group, String memberId, StoredMember member, GroupContext context) {
        Session session = context.sessions().of(group.name(), memberId);
        StoredMember.MemberConfig config = member.config();
        return new Member(
                memberId,
                config.instanceId(),
                config.rack(),
                config.clientId(),
                session == null ? "" : session.host(),
                member.epoch(),
                config.subscription(),
                context.topics().names(member.held()),
                context.topics().names(group.target(memberId)),
                session != null && session.isLive(),
                config.classic());
    }
}
