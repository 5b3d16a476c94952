package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's ShareGroupHeartbeat.
 *
 * @param epoch 0 to join, {@link #LEAVE} to leave
 * @param rack null if unchanged
 * @param topics null if unchanged
 */
public record ShareHeartbeat(
        String member,
        int epoch,
        @Nullable String rack,
        @Nullable List<String> topics,
        String clientId,
        String host) {
    public static final int LEAVE = -1;

    /** @param topics null if the member already has this assignment */
    public record Result(int epoch, @Nullable List<TopicPartitions> topics) {}
}
