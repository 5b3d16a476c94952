package io.flotilla.mirror.compare;

import java.util.List;
import java.util.stream.IntStream;

/** A partition in both clusters, whose topic ids differ. */
public record PartitionName(String topic, int number) implements Comparable<PartitionName> {
    static List<PartitionName> all(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> new PartitionName(topic, number))
                .toList();
    }

    @Override
    public int compareTo(PartitionName other) {
        int order = topic.compareTo(other.topic);
        return order != 0 ? order : Integer.compare(number, other.number);
    }

    @Override
    public String toString() {
        return topic + "-" + number;
    }
}
