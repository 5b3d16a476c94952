package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** The end-to-end latency, and the node's CPU per delivered record, of consumers that follow a topic. */
record Tail(String name, Api api, int consumers, int rate) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    /** How the consumers read. */
    enum Api {
        READ("readers", Client.STUB, "ALONE"),
        CONSUME("groups", Client.STUB, "GROUP"),
        KAFKA("readers", Client.KAFKA, "ALONE"),
        FILTERED("share groups that each filter out their part", Client.STUB, "FILTERED");

        private final String description;
        private final Client client;
        private final String membership;

        Api(String description, Client client, String membership) {
            this.description = description;
            this.client = client;
            this.membership = membership;
        }
    }

    @Override
    public String description() {
        return "median end-to-end latency of %,d JSON events/s to %d %s%s"
                .formatted(rate, consumers, api.description, api.client.note);
    }

    @Override
    public int nodes() {
        return 1;
    }

    @Override
    public String unit() {
        return "ms";
    }

    @Override
    public List<Variant> variants() {
        return api == Api.FILTERED ? List.of(Variant.SYNCED) : Variant.DEFAULTS;
    }

    /** Includes two commits of each of Kafka's consumers. */
    @Override
    public int roundSeconds() {
        return 10;
    }

    @Override
    public boolean hasManyClients() {
        return true;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        cluster.reuseDrivers();
        Topics.createEmpty(cluster, round.topic(), round.partitions(PARTITIONS), List.of());
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(api.client == Client.KAFKA);
        // Not Round.rate: the deliveries are frequent enough for a warm-up, and more would only build a backlog.
        String[] arguments = Records.PLAIN_JSON.arguments(
                "--partitions=" + round.partitions(PARTITIONS),
                "--rate=" + Objects.requireNonNullElse(round.options().rate, rate),
                "--consumers=" + consumers,
                "--membership=" + api.membership);
        Figure figure = round.measureAndVerify(cluster, Round.RECORDS_PER_SECOND, "tail", arguments);
        return new Figure(figure.metric("e2e_p50_ms"), figure.cpuSeconds(), figure.metrics());
    }
}
