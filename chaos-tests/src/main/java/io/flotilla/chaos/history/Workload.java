package io.flotilla.chaos.history;

import java.util.Locale;

/** A kind of client that the driver runs. */
public enum Workload {
    /** Idempotent producers with default settings. */
    PRODUCER,
    /** Producers that time out during a failover, which leaves records with an unknown outcome. */
    HASTY,
    /** Consumers with assigned partitions that follow the log end. */
    CONSUMER,
    /** A consumer that repeatedly reads from offset 0. */
    REREAD,
    /** The members of one consumer group, using the Java client. */
    GROUP,
    /** StreamService.Publish through a generated stub. */
    PUBLISH,
    /** The members of a second group, using StreamService.Consume through a generated stub. */
    CONSUME,
    /** Kafka's Java producer, with default settings. */
    KAFKA_PRODUCER,
    /** The members of a classic group, using Kafka's Java consumer. */
    KAFKA_GROUP,
    /** Kafka's Java consumer, with all partitions assigned. */
    KAFKA_CONSUMER,
    /** Transactional producers that write a debit and a credit to two different partitions. */
    TRANSFER,
    /** A group whose transactions write a receipt for each debit and credit, and commit the consumed offsets. */
    TRANSFORM,
    /** As {@link #TRANSFER}, using Kafka's Java client. */
    KAFKA_TRANSFER,
    /** As {@link #TRANSFORM}, using Kafka's Java client. */
    KAFKA_TRANSFORM,
    /** The workers of a share group, using Receive and Acknowledge through a generated stub. */
    QUEUE,
    /** As {@link #QUEUE}, in a second share group that is ordered by key. */
    ORDERED_QUEUE,
    /** The workers of a third share group, using the Java QueueConsumer. */
    QUEUE_CONSUMER,
    /** Writers, readers, watchers and lock holders of the key-value store, using generated stubs. */
    KV;

    /** Whether it is a group that records its assignments and commits. */
    public boolean isGroup() {
        return this == GROUP || this == CONSUME || this == KAFKA_GROUP;
    }

    public boolean isQueue() {
        return this == QUEUE || this == ORDERED_QUEUE || this == QUEUE_CONSUMER;
    }

    /** The share group of a queue workload. */
    public String shareGroup(String topic) {
        return topic + "-" + this;
    }

    public boolean isTransform() {
        return this == TRANSFORM || this == KAFKA_TRANSFORM;
    }

    public boolean isTransactional() {
        return this == TRANSFER || this == KAFKA_TRANSFER || isTransform();
    }

    /** The transactional id of this workload's first or second producer. */
    public String transactionalId(String topic, int index) {
        return topic + "-" + this + "-" + index;
    }

    /** Whether partitions move between its processes, so that one process need not read a partition continuously. */
    public boolean rebalances() {
        return isGroup() || isTransform() || isQueue();
    }

    /** Whether it works on every partition all the time, so that a lack of progress is an outage. */
    public boolean isContinuous() {
        return this != HASTY && this != REREAD && this != KV;
    }

    /** Whether it writes to every partition all the time. */
    public boolean isWriter() {
        return this == PRODUCER || this == PUBLISH || this == KAFKA_PRODUCER || isTransactional();
    }

    /** Whether it must receive every record soon after its acknowledgement. */
    public boolean isReader() {
        return this == CONSUMER || this == KAFKA_CONSUMER || rebalances();
    }

    /** The name in reports and on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
