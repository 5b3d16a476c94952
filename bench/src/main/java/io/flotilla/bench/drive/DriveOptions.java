package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClients;
import picocli.CommandLine.Option;

/** The options common to all load generators. */
class DriveOptions {
    @Option(names = "--system", required = true, description = "flotilla or kafka")
    LoadClients system = LoadClients.FLOTILLA;

    @Option(names = "--bootstrap-server", required = true)
    String bootstrap = "";

    @Option(names = "--topic", required = true)
    String topic = "";

    @Option(names = "--partitions", defaultValue = "1")
    int partitions;

    @Option(names = "--synced", description = "create topics with durability=synced, or on Kafka flush.messages=1")
    boolean synced;

    LoadAdmin admin() {
        return system.client().admin(bootstrap);
    }

    /** The sum of the topic's end offsets, once every partition is served. */
    long appendedRecords() {
        try (LoadAdmin admin = admin()) {
            Creation.awaitServed(admin, topic, partitions);
            return Creation.retry(() -> admin.endOffsets(topic, partitions)).stream()
                    .mapToLong(offset -> offset)
                    .sum();
        }
    }

    void verifyAppended(long acknowledged) {
        long appended = appendedRecords();
        if (appended != acknowledged) {
            throw new IllegalStateException(
                    topic + " has " + appended + " records, but " + acknowledged + " were acknowledged");
        }
    }

    String firstBroker() {
        return bootstrap.split(",", 2)[0];
    }
}
