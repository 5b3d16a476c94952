package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** A simulated consumer, with messages in flight in both directions and the partitions that it actually owns. */
final class ModelMember {
    final String group;
    final Optional<String> instance;
    String id;
    Subscription subscription;
    /** -1 while it has no stream. */
    long connection = -1;
    /** 0 while it is not a member. */
    int epoch;

    boolean frozen;
    /** It has left permanently, or its process has died. */
    boolean stopped;
    /** The partitions that the client owns, which may differ from the coordinator's view. */
    final SortedSet<PartitionId> owned = new TreeSet<>();
    /** In flight from the coordinator. */
    final Deque<Assignment> inbox = new ArrayDeque<>();
    /** In flight to the coordinator. */
    final Deque<Heartbeat> outbox = new ArrayDeque<>();
    /** The assignment that it is reconciling; null if there is none. */
    Assignment reconciling;

    ModelMember(String group, String id, Optional<String> instance, Subscription subscription) {
        this.group = group;
        this.id = id;
        this.instance = instance;
        this.subscription = subscription;
    }

    boolean isConnected() {
        return connection >= 0;
    }

    void loseStream() {
        connection = -1;
        inbox.clear();
        outbox.clear();
        reconciling = null;
    }

    void loseMembership() {
        loseStream();
        epoch = 0;
        owned.clear();
    }

    /** Receives an assignment, or revokes or acquires partitions and reports that. Returns false if it is idle. */
    boolean step(ClusterTopics topics) {
        if (reconciling != null) {
            SortedSet<PartitionId> assigned = partitions(reconciling);
            if (owned.retainAll(assigned)) {
                report(topics);
                return true;
            }
            boolean more = owned.addAll(assigned);
            reconciling = null;
            if (more) {
                report(topics);
            }
            return true;
        }
        if (inbox.isEmpty()) {
            return false;
        }
        reconciling = inbox.remove();
        epoch = reconciling.memberEpoch();
        return true;
    }

    void report(ClusterTopics topics) {
        outbox.add(new Heartbeat(stream(), Optional.of(named()), Optional.empty()));
    }

    List<NamedPartitions> named() {
        List<NamedPartitions> named = new ArrayList<>();
        for (PartitionId partition : owned) {
            named.add(new NamedPartitions(
                    new NamedTopic("", Optional.of(partition.topic())), List.of(partition.partition())));
        }
        return named;
    }

    MemberStreamId stream() {
        return new MemberStreamId(group, id, connection);
    }

    static SortedSet<PartitionId> partitions(Assignment assignment) {
        SortedSet<PartitionId> partitions = new TreeSet<>();
        for (TopicPartitions topic : assignment.topics()) {
            topic.partitions().forEach(number -> partitions.add(new PartitionId(topic.id(), number)));
        }
        return partitions;
    }
}
