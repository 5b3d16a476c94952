package io.flotilla.conformance;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.protocol.Errors;

/**
 * A sequence of requests whose results, the transcript, must be equal on Kafka and Flotilla. Scripts share a broker, so
 * each uses its own topic and group names. An instance runs once.
 */
public abstract class KafkaScript {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    final List<String> transcript = new ArrayList<>();
    String bootstrap;
    Admin admin;
    private final String name;

    KafkaScript(String name) {
        this.name = name;
    }

    /** Every script for a single broker, or those that match the system property flotilla.kafka.script. */
    public static List<KafkaScript> all() {
        List<KafkaScript> scripts = new ArrayList<>();
        scripts.add(new AdminScript());
        scripts.add(new BasicScript());
        scripts.add(new ConfigsScript());
        scripts.add(new FetchScript());
        scripts.add(new FetchSessionScript());
        scripts.add(new GroupConfigsScript());
        scripts.add(new GroupsScript());
        scripts.add(new ProduceScript());
        scripts.add(new CompressionScript());
        scripts.add(new MigrationScript());
        scripts.add(new ShareConsumerScript());
        scripts.add(new ShareAdminScript());
        scripts.add(new TransactionsScript());
        scripts.add(new OffsetGapsScript()); // after TransactionsScript, which lists all transactional ids
        scripts.add(new BrokerConfigsScript()); // last, because it changes the defaults of all topics
        String only = System.getProperty("flotilla.kafka.script");
        scripts.removeIf(script -> only != null && !script.name.matches(only));
        return scripts;
    }

    /** Sends the requests and adds a line to the transcript for each result. */
    abstract void run() throws Exception;

    /** Runs the script against the broker and returns the transcript. */
    public final List<String> runAgainst(String address) throws Exception {
        try (Admin client = Admin.create(Map.of("bootstrap.servers", address))) {
            bootstrap = address;
            admin = client;
            run();
        }
        return transcript;
    }

    /** The file with the transcript of Kafka 4.4, which KafkaTranscriptTest records and checks. */
    public final Path recording() {
        return Path.of("src", "test", "resources", "kafka-transcripts", name + ".txt");
    }

    public final List<String> expected() throws IOException {
        return Files.readAllLines(recording());
    }

    /** Kafka's transcript, with the fixes that Flotilla has taken from later versions. */
    List<String> expectedOfFlotilla() throws IOException {
        return expected();
    }

    /** Waits for a result, and adds its value or error code to the transcript. */
    final void record(String what, KafkaFuture<?> result) {
        transcript.add(what + ": "
                + result.toCompletionStage()
                        .handle((value, failure) ->
                                failure == null ? Objects.toString(value, "ok") : Errors.forException(failure))
                        .toCompletableFuture()
                        .join());
    }

    @Override
    public final String toString() {
        return name;
    }
}
