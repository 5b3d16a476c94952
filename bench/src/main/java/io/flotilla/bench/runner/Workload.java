package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A benchmark that yields one figure per round, given a configured cluster that is not yet started. */
public interface Workload {
    String name();

    String description();

    int nodes();

    String unit();

    /** The variants measured unless the user selects others. */
    default List<Variant> variants() {
        return List.of(Variant.REPLICATED, Variant.KAFKA);
    }

    /** Whether its load generator cannot use TLS. */
    default boolean needsPlaintext() {
        return false;
    }

    /** Fails if the directory lacks the free space that a round is known to need. */
    default void requireDisk(Path work) throws IOException {}

    Figure measure(Cluster cluster, Round round) throws IOException;
}
