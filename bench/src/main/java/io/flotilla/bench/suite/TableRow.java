package io.flotilla.bench.suite;

import static io.flotilla.bench.cluster.Variant.DEFAULTS;
import static io.flotilla.bench.cluster.Variant.KAFKA;
import static io.flotilla.bench.cluster.Variant.KAFKA_FSYNC;
import static io.flotilla.bench.cluster.Variant.NOOP;
import static io.flotilla.bench.cluster.Variant.REPLICATED;
import static io.flotilla.bench.cluster.Variant.SYNCED;
import static io.flotilla.bench.cluster.Variant.WRITERS;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Workload;
import io.flotilla.bench.workload.Workloads;
import java.util.List;

/** A row of the table in docs/benchmarks.md. */
record TableRow(String name, Workload workload, boolean secure, List<Variant> variants) {
    private static final List<Variant> WITH_NOOP = List.of(SYNCED, KAFKA, KAFKA_FSYNC, NOOP);
    private static final List<Variant> NO_FSYNC = List.of(REPLICATED, KAFKA);
    private static final List<Variant> NO_PEER = List.of(SYNCED);

    /** Produce rows come first, because their warm-ups would evict the consume rows' topics from the page cache. */
    static final List<TableRow> ALL = List.of(
            plain("sustained-1k", WRITERS),
            plain("sustained-rf3-1k", WRITERS),
            plain("produce-300p", WRITERS),
            plain("stub-publish", WRITERS),
            plain("stub-publish-single", WITH_NOOP),
            plain("stub-publish-stream", WITH_NOOP),
            plain("stub-publish-stream-100", WRITERS),
            plain("kafka-topic-zstd", WRITERS),
            plain("stub-read", DEFAULTS),
            plain("stub-consume", DEFAULTS),
            plain("stub-read-zstd", DEFAULTS),
            tls("stub-read", DEFAULTS),
            plain("http-pages", NO_PEER),
            plain("kafka-read-published", DEFAULTS),
            plain("kafka-read-compacted", DEFAULTS),
            plain("kafka-read-backlog", DEFAULTS),
            plain("kafka-consume-1k-old", DEFAULTS),
            plain("stub-tail-read-10", DEFAULTS),
            plain("stub-tail-read-200", DEFAULTS),
            plain("stub-tail-consume-10", DEFAULTS),
            plain("stub-tail-consume-200", DEFAULTS),
            plain("kafka-tail-10", DEFAULTS),
            plain("kafka-tail-200", DEFAULTS),
            plain("stub-filter-64", NO_PEER),
            plain("stub-publish-rf3", WRITERS),
            plain("kafka-produce-rf3-json", WRITERS),
            plain("ack-rf3", WRITERS),
            plain("stub-read-rf3", DEFAULTS),
            plain("stub-consume-rf3", DEFAULTS),
            plain("kafka-keyed-100", DEFAULTS),
            plain("kafka-keyed-400", DEFAULTS),
            plain("idle", DEFAULTS),
            plain("idle-rf3", DEFAULTS),
            plain("stub-commit-40k", WRITERS),
            plain("leader-kill", DEFAULTS),
            plain("restart-1k-crash", DEFAULTS));

    /** Rows that run only when they are named. */
    static final List<TableRow> OPTIONAL =
            List.of(tls("produce-1k", List.of(REPLICATED, KAFKA, KAFKA_FSYNC)), tls("consume-1k", NO_FSYNC));

    private static TableRow plain(String workload, List<Variant> variants) {
        return new TableRow(workload, Workloads.named(workload), false, variants);
    }

    private static TableRow tls(String workload, List<Variant> variants) {
        return new TableRow(workload + "-tls", Workloads.named(workload), true, variants);
    }

    TableRow withVariants(List<Variant> others) {
        return new TableRow(name, workload, secure, others);
    }

    /** The variants that warm up. Kafka runs almost the same code with and without fsync. */
    List<Variant> warmedUp() {
        return variants.stream().filter(variant -> variant != KAFKA_FSYNC).toList();
    }

    List<Variant> warmedUpOn(String server) {
        return warmedUp().stream()
                .filter(variant -> variant.server().equals(server))
                .toList();
    }

    /** Rows with equal keys run on the same clusters. */
    Object clusterKey() {
        return workload instanceof SharedWorkload shared
                ? List.of(workload.nodes(), secure, shared.hasManyClients())
                : name;
    }
}
