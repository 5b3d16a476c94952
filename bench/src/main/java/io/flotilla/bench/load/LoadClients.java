package io.flotilla.bench.load;

import java.util.function.Supplier;

/** The client libraries, named after their systems. */
public enum LoadClients {
    FLOTILLA(FlotillaLoad::new),
    /** A lambda defers class loading: Kafka's client is not on the class path of Flotilla's load generators. */
    KAFKA(() -> new KafkaLoad());

    private final Supplier<LoadClient> factory;

    LoadClients(Supplier<LoadClient> factory) {
        this.factory = factory;
    }

    public LoadClient client() {
        return factory.get();
    }
}
