package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.membership.metadata.MetadataChange;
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
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.WatchResponse;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The brokers and topics that one metadata revision changed, for sending to watchers. Immutable. */
final class WatchDelta {
    /** Heap estimate for what a typical record adds to an image. */
    private static final int RECORD_BYTES = 256;

    private final MetadataImage after;
    private final long previousRevision;
    private final boolean changesAcls;
    private final int recordsWeight;
    private final Set<Integer> brokers = new LinkedHashSet<>();
    private final Set<TopicId> topics = new LinkedHashSet<>();
    private final Map<TopicId, String> removedTopics = new LinkedHashMap<>();

    private WatchDelta(MetadataChange change, MetadataDelta delta) {
        this.after = change.after();
        this.previousRevision = change.before().revision();
        this.recordsWeight = delta.records().stream()
                .mapToInt(record ->
                        record instanceof ResponseCached cached ? 1 + cached.response().length / RECORD_BYTES : 1)
                .sum();
        this.changesAcls = delta.records().stream().anyMatch(AclSet.class::isInstance);
        if (change.changesTopicDefaults()) {
            topics.addAll(after.topics().byId().keySet());
        }
        for (MetadataRecord record : delta.records()) {
            if (record instanceof PartitionSet set) {
                topics.add(set.topic());
            } else if (record instanceof TopicCreated created) {
                topics.add(created.id());
            } else if (record instanceof TopicConfigSet set) {
                topics.add(set.topic());
            } else if (record instanceof TopicRemoved removed) {
                change.before()
                        .topics()
                        .withId(removed.id())
                        .map(TopicImage::name)
                        .ifPresent(name -> removedTopics.put(removed.id(), name));
            } else if (record instanceof BrokerSet set) {
                brokers.add(set.broker().brokerId());
            } else if (record instanceof BrokerConfigSet set && set.brokerId() >= 0) {
                brokers.add(set.brokerId());
            } else if (record instanceof BrokerRemoved removed) {
                brokers.add(removed.brokerId());
            }
        }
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

    /** The delta filtered by topic; empty if nothing remains. */
    Optional<WatchResponse> view(ClientListener listener, Predicate<String> followed, int controllerId) {
        WatchResponse.Builder view = response(after, controllerId).setLast(true);
        for (int id : brokers) {
            after.brokers()
                    .broker(id)
                    .ifPresentOrElse(
                            broker -> view.addBrokers(ClusterViews.broker(broker, after.brokerConfigs(), listener)),
                            () -> view.addRemovedBrokers(id));
        }
        for (TopicId id : topics) {
            after.topics()
                    .withId(id)
                    .filter(topic -> followed.test(topic.name()))
                    .ifPresent(topic -> view.addTopics(ClusterViews.topic(topic)));
        }
        removedTopics.forEach((id, name) -> {
            if (followed.test(name)) {
                view.addRemovedTopics(Ids.bytes(id));
            }
        });
        boolean empty = view.getBrokersCount() == 0
                && view.getRemovedBrokersCount() == 0
                && view.getTopicsCount() == 0
                && view.getRemovedTopicsCount() == 0;
        return empty ? Optional.empty() : Optional.of(view.build());
    }

    /** A message at the image's revision, without content. */
    static WatchResponse.Builder response(MetadataImage image, int controllerId) {
        return WatchResponse.newBuilder()
                .setHistoryId(image.historyId())
                .setRevision(image.revision())
                .setClusterId(image.clusterId())
                .setControllerId(controllerId);
    }
}
