package io.flotilla.client.internal.routing;

/** A topic name and partition number. */
public record PartitionName(String topic, int partition) {
    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
