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
    KAFKA_GROUP;

    public boolean isGroup() {
        return this == GROUP || this == CONSUME || this == KAFKA_GROUP;
    }

    /** Whether it works on every partition all the time, so that a lack of progress is an outage. */
    public boolean isContinuous() {
        return this != HASTY && this != REREAD;
    }

    /** The name in reports and on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
