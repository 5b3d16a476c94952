package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;

/** The client that a workload uses. */
public enum Client {
    /** Flotilla's against Flotilla, and Kafka's against Kafka. */
    OWN(""),
    STUB(", with a generated stub against Flotilla"),
    HTTP(", over HTTP in pages of 100"),
    KAFKA(", with Kafka's client against both systems");

    /** The suffix for a workload's description. */
    public final String note;

    Client(String note) {
        this.note = note;
    }

    public boolean isKafkasOn(Variant variant) {
        return this == KAFKA || variant.system() == LoadClients.KAFKA;
    }
}
