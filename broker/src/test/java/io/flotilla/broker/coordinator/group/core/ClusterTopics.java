package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.image.TopicRestore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.pcollections.TreePMap;

/** Mutable topic metadata for tests. Every created topic gets a new id. */
final class ClusterTopics {
    private MetadataImage image = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.CURRENT.max());
    private GroupTopics view = GroupTopics.NONE;
    private RecentTopics recent = RecentTopics.NONE;
    private int idsGiven;
    private final LongSupplier nowMs;

    ClusterTopics(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    GroupTopics view() {
        return view;
    }

    ClusterTopics create(String name, int partitions) {
        idsGiven++;
        var id = new TopicId(new UUID(7, idsGiven));
        recent = recent.plus(id, image.revision() + 1, nowMs.getAsLong());
        return put(TopicImage.empty(name, id), partitions);
    }

    ClusterTopics extend(String name, int partitions) {
        return put(image.topics().named(name).orElseThrow(), partitions);
    }

    ClusterTopics mirror(String name, boolean promoted) {
        var state = new TopicMirror(
                "old", Optional.empty(), TreePMap.empty(), promoted ? OptionalLong.of(0) : OptionalLong.empty());
        return put(named(name).orElseThrow().withMirror(Optional.of(state)), 0);
    }

    ClusterTopics restore(String name, boolean complete, Long... startOffsets) {
        var state = new TopicRestore("nightly", id(name), complete, List.of(startOffsets));
        return put(named(name).orElseThrow().withRestore(state), 0);
    }

    ClusterTopics delete(String name) {
        return become(image.withTopics(image.topics().without(id(name))));
    }

    /** Deletes the topic and creates it again within one image. */
    ClusterTopics recreate(String name, int partitions) {
        image = image.withTopics(image.topics().without(id(name)));
        return create(name, partitions);
    }

    ClusterTopics atFeatureLevel(int level) {
        return become(image.withFeatureLevel(level));
    }

    ClusterTopics register(int brokerId, long epoch, boolean fenced, boolean shuttingDown) {
        return become(image.withBrokers(image.brokers()
                .with(new BrokerRegistration(
                        brokerId,
                        new IncarnationId(new UUID(brokerId, epoch)),
                        epoch,
                        Optional.empty(),
                        Map.of(),
                        FeatureRange.CURRENT,
                        List.of(),
                        List.of(),
                        fenced,
                        shuttingDown,
                        false))));
    }

    ClusterTopics configure(String group, Map<String, String> overrides) {
        return become(image.withGroupConfigs(group, overrides));
    }

    TopicId id(String name) {
        return image.topics().named(name).orElseThrow().id();
    }

    Optional<TopicImage> named(String name) {
        return image.topics().named(name);
    }

    List<String> names() {
        return new ArrayList<>(image.topics().byName().keySet());
    }

    private ClusterTopics put(TopicImage topic, int partitions) {
        TopicImage grown = topic;
        while (grown.partitions().size() < partitions) {
            grown = grown.withPartition(
                    grown.partitions().size(),
                    new PartitionState(
                            List.of(new Replica(1, 1)), List.of(1), List.of(), 1, 1, 1, 1, PartitionPlan.NONE));
        }
        return become(image.withTopics(image.topics().with(grown)));
    }

    private ClusterTopics become(MetadataImage next) {
        image = next.withRevision(image.revision() + 1);
        view = view.next(image, recent);
        return this;
    }
}
