package io.flotilla.bench.workload;

/** The Java client that a workload uses. */
enum Client {
    /** Flotilla's against Flotilla, and Kafka's against Kafka. */
    OWN(""),
    KAFKA(", with Kafka's client against both systems");

    /** The suffix for a workload's description. */
    final String note;

    Client(String note) {
        this.note = note;
    }
}
