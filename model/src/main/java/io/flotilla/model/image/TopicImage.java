package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;
import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/**
 * One topic and its partitions, numbered from 0 without gaps.
 *
 * @param configs the overrides set on this topic
 * @param defaults the cluster defaults that it inherits; maintained by {@link TopicsImage}
 */
public record TopicImage(
        String name,
        TopicId id,
        PMap<String, String> configs,
        PMap<String, String> defaults,
        PVector<PartitionState> partitions) {
    public static TopicImage empty(String name, TopicId id) {
        return new TopicImage(name, id, TreePMap.empty(), TreePMap.empty(), TreePVector.empty());
    }

    public Optional<PartitionState> partition(int number) {
        return number >= 0 && number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
    }

    /** The topic's settings with defaults filled in. */
    public TopicSettings settings() {
        return TopicSettings.of(effectiveConfigs());
    }

    /** The inherited cluster defaults with this topic's overrides on top. */
    public PMap<String, String> effectiveConfigs() {
        return defaults.isEmpty() ? configs : defaults.plusAll(configs);
    }

    TopicImage withDefaults(PMap<String, String> newDefaults) {
        return defaults.equals(newDefaults) ? this : new TopicImage(name, id, configs, newDefaults, partitions);
    }

    /** Replaces partition {@code number}, or appends it if {@code number} equals the partition count. */
    public TopicImage withPartition(int number, PartitionState state) {
        if (number > partitions.size()) {
            throw new IllegalArgumentException(
                    "partition " + number + " of topic " + name + " would leave a gap after " + partitions.size());
        }
        return new TopicImage(
                name,
                id,
                configs,
                defaults,
                number == partitions.size() ? partitions.plus(state) : partitions.with(number, state));
    }

    public TopicImage withConfig(String key, Optional<String> value) {
        return new TopicImage(
                name,
                id,
                value.map(v -> configs.plus(key, v)).orElseGet(() -> configs.minus(key)),
                defaults,
                partitions);
    }
}
