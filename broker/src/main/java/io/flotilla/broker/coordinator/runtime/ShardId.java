package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;

/** A partition of an internal topic, and the epoch in which this broker leads it. */
record ShardId(InternalTopic topic, PartitionId partition, int leaderEpoch) {
    /** The plural of the key type, such as "groups", for messages. */
    String keys() {
        return topic.keyType() + "s";
    }

    /** Such as "Group coordinator", to start a log message. */
    String coordinator() {
        return Character.toUpperCase(topic.keyType().charAt(0))
                + topic.keyType().substring(1) + " coordinator";
    }

    @Override
    public String toString() {
        return topic.name() + "-" + partition.partition() + " in epoch " + leaderEpoch;
    }
}
