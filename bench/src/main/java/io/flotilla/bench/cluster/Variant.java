package io.flotilla.bench.cluster;

import io.flotilla.bench.load.LoadClients;
import java.util.List;
import java.util.Locale;

/** A system and whether it fsyncs before it acknowledges. */
public enum Variant {
    SYNCED(LoadClients.FLOTILLA),
    REPLICATED(LoadClients.FLOTILLA),
    /** As {@link #SYNCED}, on the nodes of another build. */
    BASELINE(LoadClients.FLOTILLA),
    KAFKA(LoadClients.KAFKA),
    KAFKA_FSYNC(LoadClients.KAFKA),
    /** A gRPC service that stores nothing. */
    NOOP(LoadClients.FLOTILLA);

    /** Both systems, with and without fsync. */
    public static final List<Variant> BROKERS = List.of(SYNCED, REPLICATED, KAFKA, KAFKA_FSYNC);

    /** Both systems with their default settings. */
    public static final List<Variant> DEFAULTS = List.of(SYNCED, KAFKA);

    /** The variants of a row that writes. */
    public static final List<Variant> WRITERS = List.of(SYNCED, KAFKA, KAFKA_FSYNC);

    private final LoadClients system;

    Variant(LoadClients system) {
        this.system = system;
    }

    public LoadClients system() {
        return system;
    }

    public boolean fsyncs() {
        return this == SYNCED || this == BASELINE || this == KAFKA_FSYNC;
    }

    /** The name of the program that the nodes run. */
    public String server() {
        return (this == NOOP || this == BASELINE ? name() : system.name()).toLowerCase(Locale.ROOT);
    }

    /** The name used in options and results. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
