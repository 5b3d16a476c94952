package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes uncompressed JSON events with default client settings.
 *
 * @param zstdTopic whether the topic has {@code compression.type=zstd}; its size on disk is then measured too
 */
record Publish(String name, int nodes, Client client, Calls calls, boolean zstdTopic) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    /**
     * How a stub sends, and how Kafka's producer does in its place. With 0 callers, one thread sends without waiting.
     */
    enum Calls {
        BATCHES("100 at a time", 100, 8, 0),
        SERIAL("100 at a time from one synchronous caller", 100, 1, 1),
        SINGLE("one at a time from 32 synchronous callers", 1, 32, 32),
        STREAM("one at a time without waiting", 1, 0, 0);

        private final String description;
        private final int records;
        private final int stubCallers;
        private final int kafkaCallers;

        Calls(String description, int records, int stubCallers, int kafkaCallers) {
            this.description = description;
            this.records = records;
            this.stubCallers = stubCallers;
            this.kafkaCallers = kafkaCallers;
        }

        String[] arguments(Cluster cluster, int partitions, String last) {
            return Records.PLAIN_JSON.arguments(
                    "--partitions=" + partitions,
                    "--call-records=" + records,
                    "--callers=" + (cluster.usesKafkaClient() ? kafkaCallers : stubCallers),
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
        return usesStub() && calls.records == 1
                ? List.of(Variant.SYNCED, Variant.KAFKA, Variant.NOOP)
                : Variant.DEFAULTS;
    }

    @Override
    public boolean usesStub() {
        return client == Client.STUB;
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
        String[] arguments =
                calls.arguments(cluster, round.partitions(PARTITIONS), "--noop=" + (cluster.variant() == Variant.NOOP));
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
