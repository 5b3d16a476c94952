package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;

/** What happens to a failed record while its group has no dead-letter topic. */
public enum FailurePolicy {
    /**
     * It is dropped if it was rejected or has expired. After its last attempt it waits for a redrive, unless the group
     * has no filter and only Kafka's consumers use it.
     */
    DROP,
    /** It waits for a dead-letter topic, since its own topic deletes what the group has finished. */
    HOLD,
    /** It is a queue's dead letter, and must stay deliverable for a redrive. It does not expire. */
    RETRY;

    public static FailurePolicy of(TopicImage topic, String group) {
        if (Queues.isDeadLetterTopic(topic) && topic.name().equals(group)) {
            return RETRY;
        }
        return Queues.retainingGroups(topic.configs()).contains(group) ? HOLD : DROP;
    }
}
