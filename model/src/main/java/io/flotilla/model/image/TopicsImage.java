package io.flotilla.model.image;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * All topics, by name and by id.
 *
 * @param defaults the configs that every topic inherits; derived from the broker configs by {@link MetadataImage}
 * @param partitionCount the total over all topics
 * @param sizes the number of topics by partition count
 */
public record TopicsImage(
        PMap<String, TopicImage> byName,
        PMap<TopicId, TopicImage> byId,
        PMap<String, String> defaults,
        int partitionCount,
        BrokerLoads loads,
        PSortedMap<Integer, Integer> sizes) {
    public static final TopicsImage EMPTY = new TopicsImage(
            TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), 0, BrokerLoads.EMPTY, TreePMap.empty());

    public Optional<TopicImage> named(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    public Optional<TopicImage> withId(TopicId id) {
        return Optional.ofNullable(byId.get(id));
    }

    public Optional<PartitionState> partition(PartitionId id) {
        return withId(id.topic()).flatMap(topic -> topic.partition(id.partition()));
    }

    /** For messages, as in "orders-3". Has the id instead of the name if the topic is unknown. */
    public String nameOf(PartitionId id) {
        return withId(id.topic())
                .map(topic -> topic.name() + "-" + id.partition())
                .orElseGet(id::toString);
    }

    /** The names from this one on, in order. */
    public Set<String> namesFrom(String first) {
        return ((NavigableMap<String, TopicImage>) byName).tailMap(first, true).keySet();
    }

    public int count() {
        return byName.size();
    }

    /** The partition count of the largest topic, or 0. */
    public int partitionsPerTopicMax() {
        return sizes.isEmpty() ? 0 : sizes.lastKey();
    }

    /** Adds a topic, or replaces the one with its id. */
    @SuppressWarnings("ReferenceEquality") // a config change shares the partitions, which then need no recount
    public TopicsImage with(TopicImage topic) {
        TopicImage old = byId.get(topic.id());
        List<PartitionState> replaced = old == null ? List.of() : old.partitions();
        return with(topic, replaced == topic.partitions() ? loads : loads.replace(replaced, topic.partitions()));
    }

    /** Replaces or appends partitions of one of these topics, in the map's order. The others cost nothing. */
    public TopicsImage withPartitions(TopicImage topic, Map<Integer, PartitionState> byNumber) {
        List<PartitionState> replaced = new ArrayList<>();
        TopicImage next = topic;
        for (Map.Entry<Integer, PartitionState> partition : byNumber.entrySet()) {
            topic.partition(partition.getKey()).ifPresent(replaced::add);
            next = next.withPartition(partition.getKey(), partition.getValue());
        }
        return with(next, loads.replace(replaced, byNumber.values()));
    }

    private TopicsImage with(TopicImage topic, BrokerLoads newLoads) {
        TopicImage added = topic.withDefaults(defaults);
        int replaced = withId(topic.id()).map(old -> old.partitions().size()).orElse(0);
        return new TopicsImage(
                byName.plus(topic.name(), added),
                byId.plus(topic.id(), added),
                defaults,
                partitionCount - replaced + topic.partitions().size(),
                newLoads,
                resized(replaced, topic.partitions().size()));
    }

    public TopicsImage without(TopicId id) {
        TopicImage topic = byId.get(id);
        return topic == null
                ? this
                : new TopicsImage(
                        byName.minus(topic.name()),
                        byId.minus(id),
                        defaults,
                        partitionCount - topic.partitions().size(),
                        loads.replace(topic.partitions(), List.of()),
                        resized(topic.partitions().size(), 0));
    }

    TopicsImage withDefaults(PMap<String, String> newDefaults) {
        if (defaults.equals(newDefaults)) {
            return this;
        }
        TopicsImage updated = new TopicsImage(byName, byId, newDefaults, partitionCount, loads, sizes);
        for (TopicImage topic : byName.values()) {
            updated = updated.with(topic);
        }
        return updated;
    }

    private PSortedMap<Integer, Integer> resized(int from, int to) {
        if (from == to) {
            return sizes;
        }
        int left = sizes.getOrDefault(from, 0) - 1;
        PSortedMap<Integer, Integer> rest = left > 0 ? sizes.plus(from, left) : sizes.minus(from);
        return to == 0 ? rest : rest.plus(to, rest.getOrDefault(to, 0) + 1);
    }
}
