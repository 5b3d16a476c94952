package io.flotilla.bench.report;

import static java.util.Map.entry;

import java.util.Map;
import java.util.Optional;

/** Plain names for the published workloads, whose ids are what bench.sh takes and what the results files hold. */
final class RowTitles {
    private static final Map<String, String> BY_WORKLOAD = Map.ofEntries(
            entry("sustained-1k", "Sustained writes"),
            entry("sustained-rf3-1k", "Sustained writes, three nodes"),
            entry("produce-300p", "Writes to 300 partitions"),
            entry("stub-publish", "gRPC writes, 100 records a call"),
            entry("stub-publish-single", "gRPC writes, one record a call"),
            entry("stub-publish-stream", "Streamed gRPC writes, one record a message"),
            entry("stub-publish-stream-100", "Streamed gRPC writes, 100 records a message"),
            entry("kafka-topic-zstd", "Writes that the broker compresses"),
            entry("stub-read", "gRPC reads"),
            entry("stub-consume", "gRPC reads in a group"),
            entry("stub-read-zstd", "gRPC reads of zstd batches"),
            entry("stub-read-tls", "gRPC reads with TLS"),
            entry("http-pages", "HTTP reads, 100 records a page"),
            entry("stub-tail-read-10", "10 gRPC readers at the tail"),
            entry("stub-tail-read-200", "200 gRPC readers at the tail"),
            entry("stub-tail-consume-10", "10 gRPC groups at the tail"),
            entry("stub-tail-consume-200", "200 gRPC groups at the tail"),
            entry("kafka-tail-10", "10 of Kafka's consumers at the tail"),
            entry("kafka-tail-200", "200 of Kafka's consumers at the tail"),
            entry("stub-filter-64", "64 share groups that filter JSON"),
            entry("kafka-read-published", "Kafka's consumer reads what gRPC wrote"),
            entry("kafka-read-compacted", "Kafka's consumer reads a compacted topic"),
            entry("kafka-read-backlog", "Kafka's consumer reads small batches"),
            entry("kafka-consume-1k-old", "Kafka's consumer reads records for the first time"),
            entry("stub-publish-rf3", "gRPC writes, 100 records a call, three nodes"),
            entry("kafka-produce-rf3-json", "Kafka's producer writes compressed JSON, three nodes"),
            entry("ack-rf3", "Write latency, three nodes"),
            entry("stub-read-rf3", "gRPC reads, three nodes"),
            entry("stub-consume-rf3", "gRPC reads in a group, three nodes"),
            entry("kafka-keyed-100", "End-to-end latency at 100 records/s, three nodes"),
            entry("kafka-keyed-400", "End-to-end latency at 400 records/s, three nodes"),
            entry("idle", "CPU of an idle node"),
            entry("idle-rf3", "CPU of three idle nodes"),
            entry("stub-commit-40k", "Disk traffic of 40 KB writes"),
            entry("leader-kill", "Pause in writes when their broker is killed, three nodes"),
            entry("restart-1k-crash", "Restart after a crash, with 1,000 partitions"),
            entry("queue-rf3", "Finishing jobs with each system's own client"),
            entry("kafka-queue-rf3", "Finishing jobs with Kafka's share consumer"),
            entry("queue-heap-100000", "Heap with 100,000 waiting jobs"),
            entry("queue-heap-10000000", "Heap with ten million waiting jobs"));

    private RowTitles() {}

    static Optional<String> of(String workload) {
        return Optional.ofNullable(BY_WORKLOAD.get(workload));
    }
}
