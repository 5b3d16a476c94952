package io.flotilla.bench.cluster;

import io.flotilla.bench.load.LoadClients;
import java.util.Locale;

/** A system and whether it fsyncs before it acknowledges. */
public enum Variant {
    SYNCED(LoadClients.FLOTILLA),
    REPLICATED(LoadClients.FLOTILLA),
    KAFKA(LoadClients.KAFKA),
    KAFKA_FSYNC(LoadClients.KAFKA);

    private final LoadClients system;

    Variant(LoadClients system) {
        this.system = system;
    }

    public LoadClients system() {
        return system;
    }

    /** The name used in options and results. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
