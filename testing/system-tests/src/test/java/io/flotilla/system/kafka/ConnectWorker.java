package io.flotilla.system.kafka;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** A worker of distributed Kafka Connect, with string converters. Closing it kills it. */
final class ConnectWorker implements AutoCloseable {
    private final HttpClient http = HttpClient.newHttpClient();
    private final String url = "http://127.0.0.1:" + FreePorts.take(1).get(0);
    private final ClientProcess process;

    /** @param properties more lines for the worker's properties file */
    ConnectWorker(Path folder, String bootstrap, String properties) throws IOException {
        Path file = Files.writeString(folder.resolve("connect.properties"), """
                bootstrap.servers=%s
                listeners=%s
                group.id=connect
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.storage.StringConverter
                offset.storage.topic=connect-offsets
                config.storage.topic=connect-configs
                status.storage.topic=connect-status
                offset.storage.replication.factor=1
                config.storage.replication.factor=1
                status.storage.replication.factor=1
                plugin.discovery=service_load
                %s
                """.formatted(bootstrap, url, properties));
        process = ApacheKafka.start(folder, "org.apache.kafka.connect.cli.ConnectDistributed " + file);
    }

    ClientProcess process() {
        return process;
    }

    /** Adds a file connector, which is named after its type. */
    void addConnector(String type, Path file, Map<String, String> more) throws IOException {
        Map<String, String> config = new TreeMap<>(more);
        config.put("connector.class", type);
        config.put("file", file.toString());
        request("PUT", "/connectors/" + type + "/config", new ObjectMapper().writeValueAsString(config));
    }

    void restartTask(String connector) {
        request("POST", "/connectors/" + connector + "/tasks/0/restart", "");
    }

    /** Retries while the worker starts or rebalances. */
    private void request(String method, String path, String json) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        Await.untilNoneMissing(Duration.ofMinutes(3), () -> {
            process.assertRunning();
            return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                    .thenApply(response -> response.statusCode() < 300 ? "" : response + ": " + response.body())
                    .exceptionally(failure -> request + ": " + failure)
                    .join();
        });
    }

    @Override
    public void close() {
        process.close();
    }
}
