package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;

/** The client that a workload uses. */
enum Client {
    /** Flotilla's against Flotilla, and Kafka's against Kafka. */
    OWN(""),
    STUB(", with a generated stub against Flotilla"),
    KAFKA(", with Kafka's client against both systems");

    /** The suffix for a workload's description. */
    final String note;

    Client(String note) {
        this.note = note;
    }

    boolean isKafkasOn(Variant variant) {
        return this == KAFKA || variant.system() == LoadClients.KAFKA;
    }
}
