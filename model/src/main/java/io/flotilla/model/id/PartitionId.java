package io.flotilla.model.id;

import org.jspecify.annotations.Nullable;

/** A partition, identified by topic id rather than by name. */
public record PartitionId(TopicId topic, int partition) implements Comparable<PartitionId> {
    // Handwritten because this is a hot map key, and a record's generated methods are slow until they are compiled.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PartitionId that && partition == that.partition && topic.equals(that.topic);
    }

    @Override
    public int hashCode() {
        return 31 * topic.hashCode() + partition;
    }

    @Override
    public int compareTo(PartitionId other) {
        int topics = topic.compareTo(other.topic);
        return topics != 0 ? topics : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
