package io.flotilla.bench.workload;

import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Workload;
import java.util.List;

/** The list of all workloads. */
public final class Workloads {
    private static final Produce PRODUCE_1K = new Produce("produce-1k", 1, Client.OWN, Records.KIB, 6, 128);
    private static final Produce PRODUCE_RF3_1K = new Produce("produce-rf3-1k", 3, Client.OWN, Records.KIB, 6, 128);
    private static final Consume CONSUME_1K = new Consume("consume-1k", 1, Client.OWN, Records.KIB, 1_000_000);
    private static final Consume KAFKA_CONSUME_1K =
            new Consume("kafka-consume-1k", 1, Client.KAFKA, Records.KIB, 1_000_000);

    public static final List<Workload> ALL = List.of(
            PRODUCE_1K,
            new Produce("produce-300p", 1, Client.OWN, Records.KIB, 300, 16),
            new Sustained("sustained-1k", PRODUCE_1K),
            new Sustained("sustained-rf3-1k", PRODUCE_RF3_1K),
            new Publish("stub-publish", 1, Client.STUB, Publish.Calls.BATCHES, false),
            new Publish("stub-publish-rf3", 3, Client.STUB, Publish.Calls.BATCHES, false),
            new Publish("stub-publish-single", 1, Client.STUB, Publish.Calls.SINGLE, false),
            new Publish("stub-publish-stream", 1, Client.STUB, Publish.Calls.STREAM, false),
            new Publish("stub-publish-stream-100", 1, Client.STUB, Publish.Calls.STREAM_BATCHES, false),
            new Publish("kafka-topic-zstd", 1, Client.KAFKA, Publish.Calls.STREAM_BATCHES, true),
            new Scan("stub-read", 1, Client.STUB, Scan.Content.PUBLISHED),
            new Scan("stub-consume", 1, Client.STUB, Scan.Content.PUBLISHED, true),
            new Scan("stub-read-zstd", 1, Client.STUB, Scan.Content.ZSTD),
            new Scan("http-pages", 1, Client.HTTP, Scan.Content.FEW_PUBLISHED),
            new Scan("stub-read-rf3", 3, Client.STUB, Scan.Content.PUBLISHED),
            new Scan("stub-consume-rf3", 3, Client.STUB, Scan.Content.PUBLISHED, true),
            new Scan("kafka-read-published", 1, Client.KAFKA, Scan.Content.PUBLISHED),
            new Scan("kafka-read-compacted", 1, Client.KAFKA, Scan.Content.COMPACTED),
            new Scan("kafka-read-backlog", 1, Client.KAFKA, Scan.Content.SMALL_BATCHES),
            new Keyed("kafka-keyed-100", 100),
            new Keyed("kafka-keyed-400", 400),
            new Commits("stub-commit-40k"),
            new Idle("idle", 1),
            new Idle("idle-rf3", 3),
            new Latency("ack-rf3", 3, 6, 300),
            CONSUME_1K,
            new Produce("kafka-produce-rf3-json", 3, Client.KAFKA, Records.JSON, 6, 128),
            new FirstRead("kafka-consume-1k-old", KAFKA_CONSUME_1K),
            new Tail("stub-tail-read-10", Tail.Api.READ, 10, 1_000),
            new Tail("stub-tail-read-200", Tail.Api.READ, 200, 100),
            new Tail("stub-tail-consume-10", Tail.Api.CONSUME, 10, 1_000),
            new Tail("stub-tail-consume-200", Tail.Api.CONSUME, 200, 100),
            new Tail("kafka-tail-10", Tail.Api.KAFKA, 10, 1_000),
            new Tail("kafka-tail-200", Tail.Api.KAFKA, 200, 100),
            new Tail("stub-filter-64", Tail.Api.FILTERED, 64, 10_000),
            new LeaderKill("leader-kill"),
            new Restart("restart-1k-crash", 100),
            new Restart("restart-10k-crash", 1_000));

    private Workloads() {}

    /** The workload with this name, which must exist. */
    public static Workload named(String name) {
        return ALL.stream()
                .filter(workload -> workload.name().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
