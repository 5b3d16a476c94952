package io.flotilla.broker.request.api.metadata;

import com.google.common.base.Suppliers;
import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.BrokerRemoved;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.WatchResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The brokers and topics that one metadata revision changed, for sending to watchers. Immutable. */
final class WatchDelta {
    /** Heap estimate for what a typical record adds to an image. */
    private static final int RECORD_BYTES = 256;

    private final MetadataImage after;
    private final long previousRevision;
    private final boolean changesAcls;
    private final boolean changesFeatureLevel;
    private final int recordsWeight;
    private final Set<Integer> brokers = new LinkedHashSet<>();

    /** The topics that changed and still exist, by name. */
    private final Map<String, ChangedTopic> topics = new LinkedHashMap<>();

    private final List<PartitionChanges.OfTopic> changedPartitions = new ArrayList<>();
    private final Map<TopicId, String> removedTopics = new LinkedHashMap<>();

    /** @param partial null unless only some of its existing partitions changed */
    private record ChangedTopic(TopicImage topic, WatchMessages.@Nullable Entry partial) {}

    private WatchDelta(MetadataChange change, MetadataDelta delta) {
        this.after = change.after();
        this.previousRevision = change.before().revision();
        this.recordsWeight = delta.records().stream()
                .mapToInt(record ->
                        record instanceof ResponseCached cached ? 1 + cached.response().length / RECORD_BYTES : 1)
                .sum();
        this.changesAcls = delta.records().stream().anyMatch(AclSet.class::isInstance);
        this.changesFeatureLevel = change.before().featureLevel() != after.featureLevel();
        Map<TopicId, Set<Integer>> partitions = new LinkedHashMap<>();
        if (change.changesTopicDefaults()) {
            after.topics().byId().keySet().forEach(id -> partitions.put(id, new TreeSet<>()));
        }
        for (MetadataRecord record : delta.records()) {
            if (record instanceof PartitionSet set) {
                partitions.computeIfAbsent(set.topic(), id -> new TreeSet<>()).add(set.partition());
            } else if (record instanceof TopicCreated created) {
                partitions.putIfAbsent(created.id(), new TreeSet<>());
            } else if (record instanceof TopicConfigSet set) {
                partitions.putIfAbsent(set.topic(), new TreeSet<>());
            } else if (record instanceof TopicRestoreSet set) {
                partitions.putIfAbsent(set.topic(), new TreeSet<>());
            } else if (record instanceof TopicRemoved removed) {
                change.before().topics().withId(removed.id()).ifPresent(this::addRemoved);
            } else if (record instanceof BrokerSet set) {
                brokers.add(set.broker().brokerId());
            } else if (record instanceof BrokerConfigSet set && set.brokerId() >= 0) {
                brokers.add(set.brokerId());
            } else if (record instanceof BrokerRemoved removed) {
                brokers.add(removed.brokerId());
            }
        }
        partitions.forEach((id, numbers) -> after.topics()
                .withId(id)
                .ifPresent(topic -> addChanged(change.before().topics().byId().get(id), topic, numbers)));
    }

    private void addRemoved(TopicImage topic) {
        removedTopics.put(topic.id(), topic.name());
        changedPartitions.add(new PartitionChanges.OfTopic(
                topic.name(),
                topic.id(),
                ContiguousSet.closedOpen(0, topic.partitions().size())));
    }

    private void addChanged(@Nullable TopicImage before, TopicImage topic, Set<Integer> numbers) {
        WatchMessages.Entry partial = null;
        if (before != null && !numbers.isEmpty()) {
            changedPartitions.add(new PartitionChanges.OfTopic(topic.name(), topic.id(), numbers));
            if (before.partitions().size() == topic.partitions().size()
                    && before.configs().equals(topic.configs())
                    && before.restore().equals(topic.restore())
                    && before.defaults().equals(topic.defaults())) {
                partial = new WatchMessages.Entry(
                        numbers.size(), Suppliers.memoize(() -> encodePartial(topic, numbers))::get);
            }
        }
        topics.put(topic.name(), new ChangedTopic(topic, partial));
    }

    private static ByteString encodePartial(TopicImage topic, Set<Integer> numbers) {
        Topic.Builder partial = Topic.newBuilder().setId(Ids.bytes(topic.id()));
        numbers.forEach(number -> partial.addPartitions(
                ClusterViews.partition(number, topic.partitions().get(number))));
        return WatchResponse.newBuilder().addPartialTopics(partial).build().toByteString();
    }

    /** Empty if the change skipped revisions. */
    static Optional<WatchDelta> of(MetadataChange change) {
        return change.delta().map(delta -> new WatchDelta(change, delta));
    }

    long previousRevision() {
        return previousRevision;
    }

    /** An ACL change can show or hide any topic, so watchers get a snapshot instead of this delta. */
    boolean changesAcls() {
        return changesAcls;
    }

    /** What this delta's image does not share with the previous one, in typical records. */
    int weight() {
        return Math.max(recordsWeight, topics.size());
    }

    long revision() {
        return after.revision();
    }

    boolean changesFeatureLevel() {
        return changesFeatureLevel;
    }

    boolean changesBrokers() {
        return !brokers.isEmpty();
    }

    List<PartitionChanges.OfTopic> changedPartitions() {
        return changedPartitions;
    }

    /** The delta filtered by topic; null if nothing remains. */
    @Nullable
    WatchMessages view(Watcher watcher, EncodedTopics encoded) {
        Set<String> candidates =
                watcher.names.isEmpty() || watcher.names.size() > topics.size() ? topics.keySet() : watcher.names;
        Function<ChangedTopic, WatchMessages.Entry> entry =
                changed -> watcher.acceptsPartialTopics && changed.partial() != null
                        ? changed.partial()
                        : WatchMessages.Entry.of(changed.topic(), encoded);
        int partitions = 0;
        for (String name : candidates) {
            ChangedTopic changed = topics.get(name);
            if (changed != null && watcher.follows(name)) {
                partitions += Math.max(1, entry.apply(changed).partitions());
            }
        }
        if (partitions == 0 && brokers.isEmpty() && !Iterables.any(removedTopics.values(), watcher::follows)) {
            return null;
        }
        return new WatchMessages(
                withoutTopics(watcher.listener, watcher::follows),
                candidates.stream()
                        .filter(topics::containsKey)
                        .filter(watcher::follows)
                        .map(topics::get)
                        .map(entry),
                partitions);
    }

    private WatchResponse.Builder withoutTopics(ClientListener listener, Predicate<String> followed) {
        WatchResponse.Builder view = WatchMessages.empty(after);
        for (int id : brokers) {
            after.brokers()
                    .broker(id)
                    .ifPresentOrElse(
                            broker -> view.addBrokers(ClusterViews.broker(broker, after.brokerConfigs(), listener)),
                            () -> view.addRemovedBrokers(id));
        }
        removedTopics.forEach((id, name) -> {
            if (followed.test(name)) {
                view.addRemovedTopics(Ids.bytes(id));
            }
        });
        return view;
    }
}
