package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.KafkaBacklog;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.List;

/**
 * Throughput of a stub, an HTTP client or Kafka's consumer, which rereads JSON events from the page cache.
 *
 * @param inGroup whether the stub calls Consume, as the libraries do, instead of Read
 */
record Scan(String name, int nodes, Client client, Content content, boolean inGroup) implements SharedWorkload {
    Scan(String name, int nodes, Client client, Content content) {
        this(name, nodes, client, content, false);
    }

    /** How the topic is written. */
    enum Content {
        PUBLISHED("that stubs wrote (on Kafka, its producer)", 6, 1_000_000),
        FEW_PUBLISHED("that stubs wrote", 6, 100_000),
        ZSTD("in zstd batches of Kafka's producer", 6, 1_000_000),
        COMPACTED("in lz4 batches that the cleaner has rewritten", 6, 360_000),
        SMALL_BATCHES("in two-record batches", 32, 640_000);

        private final String description;
        private final int partitions;
        private final int records;

        Content(String description, int partitions, int records) {
            this.description = description;
            this.partitions = partitions;
            this.records = records;
        }
    }

    @Override
    public String description() {
        return "%s %,d JSON events of 400 bytes %s, RF %d, %d partitions%s"
                .formatted(
                        inGroup ? "consume" : "read",
                        content.records,
                        content.description,
                        nodes,
                        content.partitions,
                        client.note);
    }

    @Override
    public String unit() {
        return "records/s";
    }

    @Override
    public List<Variant> variants() {
        return client == Client.HTTP ? List.of(Variant.SYNCED) : Variant.DEFAULTS;
    }

    @Override
    public boolean needsPlaintext() {
        return client == Client.HTTP;
    }

    @Override
    public boolean readsOnly() {
        return true;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        cluster.reuseDrivers();
        int partitions = round.partitions(content.partitions);
        switch (content) {
            case PUBLISHED, FEW_PUBLISHED -> publish(cluster, round.topic(), partitions);
            case ZSTD -> produceCompressed(cluster, round.topic(), partitions);
            case COMPACTED, SMALL_BATCHES -> fillBacklog(cluster, round.topic(), partitions);
        }
    }

    private void publish(Cluster cluster, String topic, int partitions) throws IOException {
        Topics.createEmpty(cluster, topic, partitions, List.of());
        // Synchronous callers would leave Kafka's batches partly empty, and slower to read.
        Publish.Calls calls = cluster.usesKafkaClient() ? Publish.Calls.STREAM_BATCHES : Publish.Calls.BATCHES;
        String[] arguments = calls.arguments(partitions, BatchSizes.DEFAULT, "--records=" + content.records);
        try (Driver driver = cluster.drive("publish", topic, arguments)) {
            driver.await("verified");
        }
    }

    private void produceCompressed(Cluster cluster, String topic, int partitions) throws IOException {
        Topics.createEmpty(cluster, topic, partitions, List.of());
        cluster.useKafkaClient(true);
        String[] arguments = Records.JSON.arguments("--partitions=" + partitions, "--records=" + content.records);
        try (Driver driver = cluster.drive("produce", topic, arguments)) {
            driver.await("seconds");
        }
    }

    private void fillBacklog(Cluster cluster, String topic, int partitions) throws IOException {
        boolean compacted = content == Content.COMPACTED;
        List<String> configs = List.of(
                "segment.ms=" + KafkaBacklog.SEGMENT_MS, "cleanup.policy=" + (compacted ? "compact" : "delete"));
        Topics.createEmpty(cluster, topic, partitions, configs);
        cluster.useKafkaClient(true);
        String[] arguments = Records.PLAIN_JSON.arguments(
                "--partitions=" + partitions, "--records=" + content.records, "--compacted=" + compacted);
        try (Driver driver = cluster.drive("fill-backlog", topic, arguments)) {
            driver.await("verified");
        }
        int segments = cluster.segments(topic + "-").size();
        if (segments < 2 * partitions) {
            throw new IOException(
                    topic + " did not roll: it has " + segments + " segments in " + partitions + " partitions");
        }
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        return round.measureAndVerify(
                cluster,
                Round.RECORDS_PER_SECOND,
                "scan",
                client == Client.HTTP ? "--http=" + cluster.httpEndpoint(1) : "--in-group=" + inGroup,
                "--partitions=" + round.partitions(content.partitions),
                "--records=" + content.records);
    }
}
