package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.Environment;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A mirror and its source. The tests implement it, because a source needs Kafka's classes. */
public interface MirrorLoad {
    /** Name of the count of committed batches that came from the source. */
    String COPIED = "mirror: batches copied";

    /** Name of the count of group offsets that came from the source. */
    String OFFSETS_COPIED = "mirror: offsets copied";

    /** Name of the count of promotions that succeeded without force, and were compared with the source. */
    String VERIFIED = "mirror: promotions verified";

    /** Starts the source and its mirror. A mutant has its own class loader, so the thread's would be the wrong one. */
    static MirrorLoad start(ClientContext context, ClusterView cluster, Environment env, Operator operator) {
        return ServiceLoader.load(MirrorFactory.class, MirrorFactory.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "the mirror's source is not on the class path; run this seed with scripts/dev/simulate.sh"))
                .create(context, cluster, env, operator);
    }

    List<Predicate> invariants();

    IntStream hosts();

    void stopSource();

    Optional<String> uncopied(List<PartitionId> available);

    /**
     * Promotes through these brokers, by force unless every partition is available. The result describes what is still
     * missing.
     */
    Supplier<Optional<String>> promote(List<Integer> brokers, boolean available);

    Supplier<Optional<String>> writeFinalRecords(List<PartitionId> available);

    void count(BiConsumer<String, Long> count);
}
