package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes uncompressed JSON events.
 *
 * @param zstdTopic whether the topic has {@code compression.type=zstd}; its size on disk is then measured too
 */
record Publish(String name, int nodes, Client client, Calls calls, boolean zstdTopic) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    /** How both a stub and Kafka's producer send. With 0 callers, one thread sends without waiting. */
    enum Calls {
        BATCHES("100 at a time from 8 synchronous callers", 100, 8),
        SERIAL("100 at a time from one synchronous caller", 100, 1),
        SINGLE("one at a time from 32 synchronous callers", 1, 32),
        STREAM("one at a time without waiting", 1, 0),
        STREAM_BATCHES("100 at a time without waiting", 100, 0);

        private final String description;
        private final int records;
        private final int callers;

        Calls(String description, int records, int callers) {
            this.description = description;
            this.records = records;
            this.callers = callers;
        }

        String[] arguments(int partitions, int batchSize, String last) {
            return Records.PLAIN_JSON.arguments(
                    "--partitions=" + partitions,
                    "--call-records=" + records,
                    "--callers=" + callers,
                    "--batch-bytes=" + batchSize,
                    last);
        }
    }

    @Override
    public String description() {
        return "publish 400-byte JSON events, %s, RF %d%s%s"
                .formatted(
                        calls.description,
                        nodes,
                        zstdTopic ? ", to a topic with compression.type=zstd" : "",
                        client.note);
    }

    @Override
    public String unit() {
        return "records/s";
    }

    @Override
    public List<Variant> variants() {
        return client == Client.STUB && calls.records == 1
                ? List.of(Variant.SYNCED, Variant.KAFKA, Variant.NOOP)
                : Variant.DEFAULTS;
    }

    @Override
    public List<Integer> batchSizes(Variant variant) {
        return client.isKafkasOn(variant) && calls != Calls.SINGLE ? BatchSizes.ALL : List.of();
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        cluster.reuseDrivers();
        if (cluster.variant() != Variant.NOOP) {
            List<String> configs = zstdTopic ? List.of("compression.type=zstd") : List.of();
            Topics.createEmpty(cluster, round.topic(), round.partitions(PARTITIONS), configs);
        }
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        String[] arguments = calls.arguments(
                round.partitions(PARTITIONS),
                round.batchSize(BatchSizes.DEFAULT),
                "--noop=" + (cluster.variant() == Variant.NOOP));
        Figure figure = round.measureAndVerify(cluster, Round.RECORDS_PER_SECOND, "publish", arguments);
        if (!zstdTopic) {
            return figure;
        }
        long bytes = 0;
        for (Path segment : cluster.segments(round.topic() + "-")) {
            bytes += Files.size(segment);
        }
        return figure.with("disk_bytes_per_record", bytes / figure.metric("topic_records"));
    }
}
