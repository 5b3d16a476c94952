package io.flotilla.bench.workload;

import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Workload;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The list of all workloads. */
public final class Workloads {
    private static final Produce PRODUCE_1K = new Produce("produce-1k", 1, Client.OWN, Records.KIB, 6, 128);
    private static final Produce PRODUCE_RF3_1K = new Produce("produce-rf3-1k", 3, Client.OWN, Records.KIB, 6, 128);
    private static final Consume CONSUME_1K = new Consume("consume-1k", 1, Client.OWN, Records.KIB, 1_000_000);
    private static final Consume KAFKA_CONSUME_1K =
            new Consume("kafka-consume-1k", 1, Client.KAFKA, Records.KIB, 1_000_000);

    public static final List<Workload> ALL = List.of(
            PRODUCE_RF3_1K,
            new Produce("produce-rf3-100", 3, Client.OWN, Records.SMALL, 6, 128),
            new Produce("produce-rf3-300p", 3, Client.OWN, Records.KIB, 300, 16),
            new Produce("produce-rf3-zstd", 3, Client.OWN, Records.ZSTD, 6, 128),
            PRODUCE_1K,
            new Produce("produce-100", 1, Client.OWN, Records.SMALL, 6, 128),
            new Produce("produce-300p", 1, Client.OWN, Records.KIB, 300, 16),
            new Produce("produce-zstd", 1, Client.OWN, Records.ZSTD, 6, 128),
            new Sustained("sustained-1k", PRODUCE_1K),
            new Sustained("sustained-rf3-1k", PRODUCE_RF3_1K),
            new Publish("stub-publish", 1, Client.STUB, Publish.Calls.BATCHES, false),
            new Publish("stub-publish-rf3", 3, Client.STUB, Publish.Calls.BATCHES, false),
            new Publish("stub-publish-single", 1, Client.STUB, Publish.Calls.SINGLE, false),
            new Publish("stub-publish-stream", 1, Client.STUB, Publish.Calls.STREAM, false),
            new Publish("stub-publish-stream-100", 1, Client.STUB, Publish.Calls.STREAM_BATCHES, false),
            new Publish("stub-topic-zstd", 1, Client.STUB, Publish.Calls.BATCHES, true),
            new Publish("kafka-topic-zstd", 1, Client.KAFKA, Publish.Calls.STREAM_BATCHES, true),
            new Scan("stub-read", 1, Client.STUB, Scan.Content.PUBLISHED),
            new Scan("stub-read-rf3", 3, Client.STUB, Scan.Content.PUBLISHED),
            new Scan("stub-consume-rf3", 3, Client.STUB, Scan.Content.PUBLISHED, true),
            new Scan("kafka-read-published", 1, Client.KAFKA, Scan.Content.PUBLISHED),
            new Scan("kafka-read-compacted", 1, Client.KAFKA, Scan.Content.COMPACTED),
            new Scan("kafka-read-backlog", 1, Client.KAFKA, Scan.Content.SMALL_BATCHES),
            new Keyed("kafka-keyed-100", Keyed.Kind.ALONE, 100),
            new Keyed("kafka-keyed-400", Keyed.Kind.ALONE, 400),
            new Keyed("kafka-keyed", Keyed.Kind.ALONE, 1_000),
            new Keyed("kafka-keyed-catch-up", Keyed.Kind.CATCH_UP, 1_000),
            new Keyed("kafka-keyed-max-rate", Keyed.Kind.MAX_RATE, 1_000),
            new Commits("stub-commit-40k"),
            new Idle("idle", 1),
            new Idle("idle-rf3", 3),
            Latency.unbatched("ack-rf3", 3, 6, 300, false),
            Latency.unbatched("ack-rf3-300p", 3, 300, 1_000, false),
            Latency.unbatched("e2e-rf3", 3, 6, 300, true),
            Latency.unbatched("e2e-rf3-300p", 3, 300, 1_000, true),
            CONSUME_1K,
            new FirstRead("consume-1k-old", CONSUME_1K),
            new Consume("consume-100", 1, Client.OWN, Records.SMALL, 5_000_000),
            new Produce("kafka-produce-json", 1, Client.KAFKA, Records.JSON, 6, 128),
            new Produce("kafka-produce-1k", 1, Client.KAFKA, Records.KIB, 6, 128),
            new Produce("kafka-produce-rf3-json", 3, Client.KAFKA, Records.JSON, 6, 128),
            new Produce("kafka-produce-rf3-1k", 3, Client.KAFKA, Records.KIB, 6, 128),
            new Consume("kafka-consume-json", 1, Client.KAFKA, Records.JSON, 2_500_000),
            KAFKA_CONSUME_1K,
            new FirstRead("kafka-consume-1k-old", KAFKA_CONSUME_1K),
            Latency.tail("kafka-tail-json", 1, Client.KAFKA, 5, 10_000),
            new Transact("txn-rf3", Client.OWN, 1),
            new Transact("txn-rf3-8x", Client.OWN, 8),
            new Transact("kafka-txn-rf3", Client.KAFKA, 1),
            new Transact("kafka-txn-rf3-8x", Client.KAFKA, 8),
            new KafkaPerfTest("kafka-produce", 1, false),
            new KafkaPerfTest("kafka-produce-rf3", 3, false),
            new KafkaPerfTest("kafka-consume", 1, true),
            new LeaderKill("leader-kill", false),
            new LeaderKill("kafka-leader-kill", true),
            new ColdStart("cold-start", 3),
            new ColdStart("cold-start-1", 1),
            new Restart("restart-10k", 1_000, true),
            new Restart("restart-1k-crash", 100, false),
            new Restart("restart-10k-crash", 1_000, false),
            new CreateMany("create-1k", 10, 100, false),
            new CreateMany("create-10k", 10, 1_000, false),
            new CreateMany("create-10k-more", 10, 1_000, true),
            new GroupChange("group-join", GroupChange.Kind.JOIN, GroupChange.KafkaProtocol.CLASSIC),
            new GroupChange("group-replace", GroupChange.Kind.REPLACE, GroupChange.KafkaProtocol.CLASSIC),
            new GroupChange("group-join-new", GroupChange.Kind.JOIN, GroupChange.KafkaProtocol.CONSUMER),
            new GroupChange("group-replace-new", GroupChange.Kind.REPLACE, GroupChange.KafkaProtocol.CONSUMER));

    /** Names for sets of workloads. */
    private static final Map<String, List<String>> SETS = Map.of(
            "groups",
            List.of("group-join", "group-replace"),
            "headline",
            List.of("produce-1k", "produce-300p", "produce-rf3-1k", "ack-rf3", "ack-rf3-300p", "consume-1k"));

    private Workloads() {}

    /** Replaces the names of sets by those of their workloads. */
    public static List<String> expand(List<String> names) {
        return names.stream()
                .flatMap(name -> SETS.containsKey(name) ? named(name).stream().map(Workload::name) : Stream.of(name))
                .toList();
    }

    /** The workload or set with this name; empty if there is none. */
    public static List<Workload> named(String name) {
        List<String> names = SETS.getOrDefault(name, List.of(name));
        return ALL.stream().filter(workload -> names.contains(workload.name())).toList();
    }
}
