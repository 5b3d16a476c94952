package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The topics, brokers and group configs at one metadata revision. Immutable, and shared by a coordinator's partitions.
 */
public final class GroupTopics {
    /** Used until the first metadata arrives. */
    public static final GroupTopics NONE = new GroupTopics(MetadataImage.EMPTY, 0, List.of(), RecentTopics.NONE);

    private final MetadataImage image;
    private final long changes;

    /** The topics that the last change deleted; computed once for all partitions of the coordinator. */
    private final List<TopicId> deleted;

    private final RecentTopics recent;

    private GroupTopics(MetadataImage image, long changes, List<TopicId> deleted, RecentTopics recent) {
        this.recent = recent;
        this.deleted = deleted;
        this.image = image;
        this.changes = changes;
    }

    /** The view of the next image. Takes time linear in the number of topics. */
    public GroupTopics next(MetadataImage next, RecentTopics nextRecent) {
        return sameTopics(image, next)
                ? new GroupTopics(next, changes, deleted, nextRecent)
                : new GroupTopics(next, changes + 1, missingFrom(next), nextRecent);
    }

    /** Whether no topic was created, deleted, restored or given more partitions between this view and another. */
    public boolean sameAs(GroupTopics other) {
        return changes == other.changes;
    }

    /** The cluster's feature level, which determines the record types that the coordinator may write. */
    int featureLevel() {
        return image.featureLevel();
    }

    long revision() {
        return image.revision();
    }

    RecentTopics recent() {
        return recent;
    }

    BrokersImage brokers() {
        return image.brokers();
    }

    /** The value of an integer config that is set on the group, else the default. */
    int groupConfig(String group, GroupConfigKey key, int defaultValue) {
        String value = image.groupOverrides(group).get(key.key());
        return value == null ? defaultValue : Integer.parseInt(value);
    }

    boolean has(TopicId id) {
        return image.topics().byId().containsKey(id);
    }

    Optional<TopicImage> named(String name) {
        return image.topics().named(name);
    }

    Optional<TopicImage> withId(TopicId id) {
        return image.topics().withId(id);
    }

    /** 0 if there is no such topic. */
    int partitionCount(TopicId id) {
        return withId(id).map(topic -> topic.partitions().size()).orElse(0);
    }

    /** As {@link #partitionCount}, but 0 while the topic is being restored. */
    int completePartitionCount(TopicId id) {
        return withId(id).filter(TopicImage::isRestoring).isPresent() ? 0 : partitionCount(id);
    }

    /** Resolves a topic by name, id or both; null if there is no such topic. */
    @Nullable
    TopicImage find(NamedTopic wanted) {
        Optional<TopicImage> found = wanted.id().isPresent()
                ? image.topics().withId(wanted.id().get())
                : image.topics().named(wanted.name());
        return found.filter(topic -> wanted.name().isEmpty() || topic.name().equals(wanted.name()))
                .orElse(null);
    }

    /** The error for a topic that {@link #find} cannot resolve. */
    static FlotillaError missing(NamedTopic wanted) {
        return wanted.id().isPresent()
                ? FlotillaError.notApplied(
                        ErrorCode.UNKNOWN_TOPIC_ID,
                        "topic " + wanted + " does not have id " + wanted.id().get()
                                + "; it may have been deleted or recreated")
                : FlotillaError.notApplied(
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + wanted + "; create it first");
    }

    /** Resolves partitions to ids, omitting those that do not exist. */
    PartitionSet existing(List<NamedPartitions> named) {
        List<PartitionId> partitions = new ArrayList<>();
        for (NamedPartitions some : named) {
            TopicImage topic = find(some.topic());
            for (int partition : some.partitions()) {
                if (topic != null && topic.partition(partition).isPresent()) {
                    partitions.add(new PartitionId(topic.id(), partition));
                }
            }
        }
        return PartitionSet.of(partitions);
    }

    /** Adds topic names to the partitions, omitting deleted topics. */
    List<TopicPartitions> names(PartitionSet partitions) {
        List<TopicPartitions> named = new ArrayList<>();
        partitions
                .byTopic()
                .forEach((id, numbers) -> image.topics()
                        .withId(id)
                        .ifPresent(topic -> named.add(new TopicPartitions(topic.name(), id, List.copyOf(numbers)))));
        return named;
    }

    /** The topics that a later view no longer has. */
    List<TopicId> deletedIn(GroupTopics later) {
        return later.changes == changes + 1 ? later.deleted : missingFrom(later.image);
    }

    private List<TopicId> missingFrom(MetadataImage later) {
        return image.topics().byId().keySet().stream()
                .filter(id -> !later.topics().byId().containsKey(id))
                .toList();
    }

    /** Ordered by name. */
    Collection<TopicImage> all() {
        return image.topics().byName().values();
    }

    /** For each partition, the known racks of its replicas. */
    List<SortedSet<String>> racksOf(TopicImage topic) {
        List<SortedSet<String>> racks = new ArrayList<>(topic.partitions().size());
        for (PartitionState partition : topic.partitions()) {
            SortedSet<String> of = new TreeSet<>();
            for (Replica replica : partition.replicas()) {
                image.brokers()
                        .broker(replica.brokerId())
                        .flatMap(BrokerRegistration::rack)
                        .ifPresent(of::add);
            }
            racks.add(of);
        }
        return racks;
    }

    private static boolean sameTopics(MetadataImage before, MetadataImage after) {
        if (before.topics() == after.topics()) {
            return true;
        }
        if (before.topics().count() != after.topics().count()) {
            return false;
        }
        Iterator<TopicImage> old = before.topics().byName().values().iterator();
        for (TopicImage topic : after.topics().byName().values()) {
            TopicImage was = old.next();
            if (was != topic
                    && !(was.name().equals(topic.name())
                            && was.id().equals(topic.id())
                            && was.isRestoring() == topic.isRestoring()
                            && was.partitions().size() == topic.partitions().size())) {
                return false;
            }
        }
        return true;
    }
}
