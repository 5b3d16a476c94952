package io.flotilla.bench.workload;

import static io.flotilla.bench.cluster.Variant.DEFAULTS;
import static io.flotilla.bench.cluster.Variant.KAFKA;
import static io.flotilla.bench.cluster.Variant.NOOP;
import static io.flotilla.bench.cluster.Variant.REPLICATED;
import static io.flotilla.bench.cluster.Variant.SYNCED;

import io.flotilla.bench.cluster.Variant;
import java.util.List;

/** A row of the table in docs/benchmarks.md. */
record TableRow(String name, Workload workload, boolean secure, List<Variant> variants) {
    private static final List<Variant> BOTH = List.of(SYNCED, REPLICATED, KAFKA);
    private static final List<Variant> NO_FSYNC = List.of(REPLICATED, KAFKA);

    /** Produce rows come first, because their warm-ups would evict the consume rows' topics from the page cache. */
    static final List<TableRow> ALL = List.of(
            plain("sustained-1k", DEFAULTS),
            plain("sustained-rf3-1k", DEFAULTS),
            plain("produce-300p", DEFAULTS),
            plain("stub-publish", DEFAULTS),
            plain("stub-publish-single", List.of(SYNCED, KAFKA, NOOP)),
            plain("stub-publish-stream", DEFAULTS),
            plain("kafka-topic-zstd", DEFAULTS),
            plain("stub-read", DEFAULTS),
            plain("kafka-read-published", DEFAULTS),
            plain("kafka-read-compacted", DEFAULTS),
            plain("kafka-read-backlog", DEFAULTS),
            plain("kafka-consume-1k-old", DEFAULTS),
            plain("stub-publish-rf3", DEFAULTS),
            plain("kafka-produce-rf3-json", DEFAULTS),
            plain("ack-rf3", DEFAULTS),
            plain("stub-read-rf3", DEFAULTS),
            plain("kafka-keyed", DEFAULTS),
            plain("kafka-keyed-catch-up", DEFAULTS),
            plain("kafka-keyed-max-rate", DEFAULTS),
            plain("idle", DEFAULTS),
            plain("idle-rf3", DEFAULTS),
            plain("stub-commit-40k", DEFAULTS),
            plain("leader-kill", DEFAULTS));

    /** Rows that run only when they are named. */
    static final List<TableRow> OPTIONAL = List.of(
            plain("produce-1k", BOTH),
            plain("stub-topic-zstd", DEFAULTS),
            plain("consume-1k", NO_FSYNC),
            plain("kafka-consume-1k", NO_FSYNC),
            plain("consume-1k-old", NO_FSYNC),
            plain("produce-rf3-1k", BOTH),
            plain("ack-rf3-300p", BOTH),
            plain("txn-rf3", DEFAULTS),
            plain("kafka-txn-rf3-8x", DEFAULTS),
            plain("kafka-produce-json", BOTH),
            plain("kafka-tail-json", BOTH),
            plain("kafka-consume-json", NO_FSYNC),
            plain("txn-rf3-8x", DEFAULTS),
            plain("kafka-txn-rf3", DEFAULTS),
            plain("restart-1k-crash", DEFAULTS),
            tls("produce-1k"),
            tls("consume-1k"));

    private static TableRow plain(String workload, List<Variant> variants) {
        return new TableRow(workload, Workloads.named(workload).get(0), false, variants);
    }

    private static TableRow tls(String workload) {
        return new TableRow(workload + "-tls", Workloads.named(workload).get(0), true, NO_FSYNC);
    }

    TableRow firstVariantOnly() {
        return new TableRow(name, workload, secure, variants.subList(0, 1));
    }

    List<Variant> variantsOn(String server) {
        return variants.stream()
                .filter(variant -> variant.server().equals(server))
                .toList();
    }

    /** Rows with equal keys run on the same clusters. */
    Object clusterKey() {
        return workload instanceof SharedWorkload ? List.of(workload.nodes(), secure) : name;
    }
}
