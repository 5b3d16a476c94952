package io.flotilla.broker.replication.replica;

import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.broker.replication.replica.ReplicaChange.Abandon;
import io.flotilla.broker.replication.replica.ReplicaChange.AwaitLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeFollower;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.Remove;
import io.flotilla.broker.replication.replica.ReplicaChange.Role;
import io.flotilla.broker.replication.replica.ReplicaChange.Update;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.compress.CodecLevel;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Computes the changes to one broker incarnation's replicas between two metadata images. Stateless.
 *
 * <p>An incarnation that is not registered in the image neither leads nor follows: it must not inherit the leaderships
 * of its predecessor (R6).
 */
public final class ReplicaChanges {
    private final int brokerId;
    private final IncarnationId incarnation;

    public ReplicaChanges(int brokerId, IncarnationId incarnation) {
        this.brokerId = brokerId;
        this.incarnation = incarnation;
    }

    /**
     * Returns the changes ordered by partition id. A partition's removal precedes its new role. Only a snapshot costs
     * time for the partitions of other brokers.
     *
     * @param replicas this broker's replicas in the image before the change
     */
    public List<ReplicaChange> of(MetadataChange change, NavigableMap<PartitionId, Role> replicas) {
        List<ReplicaChange> changes = new ArrayList<>();
        affected(change, replicas).forEach((id, numbers) -> {
            TopicSnapshot before =
                    side(change.before(), change.before().topics().withId(id));
            TopicSnapshot after = side(change.after(), change.after().topics().withId(id));
            numbers.stream().forEach(number -> diffPartition(before, after, number, change.beginsHistory(), changes));
        });
        return changes;
    }

    private TopicSnapshot side(MetadataImage image, Optional<TopicImage> topic) {
        return new TopicSnapshot(image, isRegistered(image), topic.map(known -> known.onBroker(image, brokerId)));
    }

    private Map<String, String> ownDefaults(MetadataImage image) {
        return image.brokerConfigs().topicDefaultsOf(brokerId);
    }

    /** A topic in one of the two images. Caches what its partitions share, since there may be thousands. */
    private static final class TopicSnapshot {
        private final BrokersImage brokers;
        private final boolean registered;
        private final Optional<TopicImage> topic;
        private final Optional<TopicSettings> settings;
        private final Optional<CodecLevel> compression;

        TopicSnapshot(MetadataImage image, boolean registered, Optional<TopicImage> topic) {
            this.brokers = image.brokers();
            this.registered = registered;
            this.topic = topic;
            this.settings = topic.map(
                    known -> ExpiryHold.applyTo(known, image).settings().cappedBy(image));
            this.compression = topic.flatMap(known -> known.compression(image.featureLevel()));
        }
    }

    /** Whether this incarnation is the one registered in the image. */
    public boolean isRegistered(MetadataImage image) {
        return image.brokers()
                .broker(brokerId)
                .filter(broker -> broker.incarnation().equals(incarnation))
                .isPresent();
    }

    /** The partitions, by topic, that this broker has or gets and that may have changed. */
    private Map<TopicId, BitSet> affected(MetadataChange change, NavigableMap<PartitionId, Role> replicas) {
        Map<TopicId, BitSet> affected = new TreeMap<>();
        Consumer<PartitionId> add = id ->
                affected.computeIfAbsent(id.topic(), topic -> new BitSet()).set(id.partition());
        Set<Integer> brokers =
                changedBrokers(change.before().brokers(), change.after().brokers());
        if (change.delta().isEmpty()
                || change.changesTopicDefaults()
                || ClusterSettings.isInForce(change.before()) != ClusterSettings.isInForce(change.after())
                || ExpiryHold.isIn(change.before()) != ExpiryHold.isIn(change.after())
                || change.before().batchBytesMax() != change.after().batchBytesMax()
                || !ownDefaults(change.before()).equals(ownDefaults(change.after()))
                || change.before().featureLevel() != change.after().featureLevel()) {
            replicas.keySet().forEach(add);
        } else if (!brokers.isEmpty()) {
            replicas.forEach((id, role) -> {
                if (!Collections.disjoint(brokers, role.partition().state().replicaIds())) {
                    add.accept(id);
                }
            });
        }
        Consumer<MetadataRecord> visit = record -> {
            if (record instanceof PartitionSet set) {
                var id = new PartitionId(set.topic(), set.partition());
                if (set.state().replica(brokerId).isPresent() || replicas.containsKey(id)) {
                    add.accept(id);
                }
            } else if (record instanceof TopicRemoved removed) {
                ofTopic(replicas, removed.id()).forEach(add);
            } else if (record instanceof TopicConfigSet set) {
                ofTopic(replicas, set.topic()).forEach(add);
            } else if (record instanceof MetadataRecord.TopicRestoreSet set) {
                ofTopic(replicas, set.topic()).forEach(add);
            } else if (record instanceof MetadataRecord.TopicMirrorSet set) {
                ofTopic(replicas, set.topic()).forEach(add);
            }
        };
        change.delta()
                .ifPresentOrElse(
                        delta -> delta.records().forEach(visit), () -> Snapshot.records(change.after(), visit));
        return affected;
    }

    private static Set<PartitionId> ofTopic(NavigableMap<PartitionId, Role> replicas, TopicId topic) {
        return replicas.subMap(new PartitionId(topic, 0), new PartitionId(topic, Integer.MAX_VALUE))
                .keySet();
    }

    /** The brokers that were added, removed or restarted. Their partitions hold their epochs and addresses. */
    private static Set<Integer> changedBrokers(BrokersImage before, BrokersImage after) {
        Set<Integer> changed = new TreeSet<>();
        if (!before.equals(after)) {
            changed.addAll(before.byId().keySet());
            changed.addAll(after.byId().keySet());
            after.all()
                    .forEach(broker -> before.broker(broker.brokerId())
                            .filter(old -> old.epoch() == broker.epoch()
                                    && old.incarnation().equals(broker.incarnation())
                                    && old.listeners().equals(broker.listeners()))
                            .ifPresent(same -> changed.remove(same.brokerId())));
        }
        return changed;
    }

    /** The partition, if this broker has a replica of it. */
    private Optional<LocalPartition> local(TopicSnapshot side, int number) {
        if (side.topic.isEmpty() || side.settings.isEmpty()) {
            return Optional.empty();
        }
        TopicImage topic = side.topic.get();
        TopicSettings settings = side.settings.get();
        return topic.partition(number)
                .filter(state -> state.replica(brokerId).isPresent())
                .map(state -> LocalPartition.of(
                        new PartitionId(topic.id(), number),
                        topic.name(),
                        settings,
                        side.compression.orElse(null),
                        topic.isReadOnly(),
                        TieringConfig.of(topic, number),
                        state,
                        side.brokers));
    }

    private void diffPartition(
            TopicSnapshot before, TopicSnapshot after, int number, boolean beginsHistory, List<ReplicaChange> changes) {
        Optional<LocalPartition> previous = local(before, number);
        Optional<LocalPartition> current = local(after, number);
        Optional<LocalPartition> kept = previous;
        if (previous.isPresent() && !assignment(previous).equals(assignment(current))) {
            if (!beginsHistory) {
                changes.add(new Remove(previous.get().id()));
                kept = Optional.empty();
            } else if (current.isEmpty()) { // lost in a quorum recovery, not deleted
                changes.add(new Abandon(previous.get().id()));
            }
        }
        if (current.isEmpty()) {
            return;
        }
        Role role = role(current.get(), after);
        if (kept.isEmpty()) {
            changes.add(role);
            return;
        }
        if (!sameRole(role(kept.get(), before), role)) {
            changes.add(role);
        } else if (!kept.get().equals(current.get())) {
            changes.add(new Update(current.get()));
        }
    }

    private Optional<Long> assignment(Optional<LocalPartition> partition) {
        return partition.flatMap(p -> p.state().replica(brokerId)).map(Replica::assignmentRevision);
    }

    private Role role(LocalPartition partition, TopicSnapshot side) {
        if (!side.registered || !partition.state().hasLeader()) {
            return new AwaitLeader(partition);
        }
        int leader = partition.state().leader();
        if (leader == brokerId) {
            return new BecomeLeader(partition);
        }
        Optional<LeaderAddress> address = side.brokers
                .broker(leader)
                .flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER)
                        .map(endpoint -> new LeaderAddress(leader, broker.epoch(), endpoint)));
        return address.<Role>map(found -> new BecomeFollower(partition, found)).orElse(new AwaitLeader(partition));
    }

    /** Whether the role, the leader epoch and the leader are unchanged. */
    private static boolean sameRole(Role before, Role after) {
        if (before instanceof BecomeLeader old && after instanceof BecomeLeader now) {
            return sameEpoch(old.partition(), now.partition());
        } else if (before instanceof BecomeFollower old && after instanceof BecomeFollower now) {
            return sameEpoch(old.partition(), now.partition()) && old.leader().equals(now.leader());
        }
        return before instanceof AwaitLeader && after instanceof AwaitLeader;
    }

    private static boolean sameEpoch(LocalPartition before, LocalPartition after) {
        return before.state().leaderEpoch() == after.state().leaderEpoch();
    }
}
