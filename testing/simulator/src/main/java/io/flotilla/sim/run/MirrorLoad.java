package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.invariant.Predicate;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A mirror and its source. The tests implement it, because a source needs Kafka's classes. */
public interface MirrorLoad {
    Predicate invariant();

    IntStream hosts();

    void stopSource();

    Optional<String> uncopied(List<PartitionId> available);

    void promote();

    boolean isPromoted();

    Supplier<Optional<String>> writeFinalRecords(List<PartitionId> available);

    void count(BiConsumer<String, Long> count);
}
