package io.flotilla.model.balance;

import java.util.List;

/**
 * The brokers of one partition.
 *
 * @param replicas the preferred leader first
 * @param pinned whether a plan may only replace the replicas on brokers that are leaving
 */
public record Assignment(String topic, int partition, List<Integer> replicas, boolean pinned) {
    public Assignment {
        replicas = List.copyOf(replicas);
    }
}
