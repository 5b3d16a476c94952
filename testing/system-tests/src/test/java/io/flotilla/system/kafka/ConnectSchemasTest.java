package io.flotilla.system.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The manual's recipe for Kafka Connect, with Confluent's Avro converter. */
@Tag("process")
class ConnectSchemasTest {
    private static final Path CONVERTER = Repository.ROOT.resolve("target/converter/snowflake-kafka-connector.jar");

    private static final String RECORDS = "/v1/topics/lines/records";

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1", "http.api.enable", "true"));

    @TempDir
    Path folder;

    @Test
    void aSourcesRecordsAreDecodedAndASinkReadsPublishedJson() throws Exception {
        ApacheKafka.assumeDownloaded();
        assumeTrue(Files.exists(CONVERTER) || System.getenv("CI") != null, "run scripts/test.sh --all first");
        CLUSTER.createTopic("lines", 1, 1);
        Path source = Files.writeString(folder.resolve("source.txt"), "from Connect\n");
        Path sink = Files.createFile(folder.resolve("sink.txt"));
        String properties = recipe() + """
                plugin.path=%s
                offset.storage.partitions=1
                status.storage.partitions=1
                """.formatted(installConverter());

        try (var worker = new ConnectWorker(folder, CLUSTER.client(1), properties)) {
            worker.addConnector(
                    "FileStreamSource",
                    source,
                    Map.of(
                            "topic", "lines",
                            "transforms", "wrap",
                            "transforms.wrap.type", "org.apache.kafka.connect.transforms.HoistField$Value",
                            "transforms.wrap.field", "line"));
            await(worker, () -> http(RECORDS + "?decode=true", ""), "\"value_json\":{\"line\":\"from Connect\"}");
            assertThat(http("/subjects/lines-value/versions/1", "")).contains("ConnectDefault");

            assertThat(http(RECORDS, "{\"records\":[{\"value_json\":{\"line\":\"from curl\"}}]}"))
                    .contains("\"offset\":1");
            worker.addConnector("FileStreamSink", sink, Map.of("topics", "lines"));
            await(worker, () -> Files.readString(sink), "Struct{line=from Connect}\nStruct{line=from curl}\n");
        }
    }

    private static String recipe() throws IOException {
        String page = Files.readString(Repository.ROOT.resolve("docs/develop/schemas.md"));
        String section = page.substring(page.indexOf("## Kafka Connect"));
        return section.split("```(properties)?\n", -1)[1].replace("127.0.0.1:9095", CLUSTER.http(1));
    }

    /** Adds the manifest that the jar lacks, without which the worker would have to scan all of its classes. */
    private Path installConverter() throws IOException {
        Path plugin = Files.createDirectories(folder.resolve("plugins/avro"));
        Files.createSymbolicLink(plugin.resolve("converter.jar"), CONVERTER);
        try (var jar = new ZipOutputStream(Files.newOutputStream(plugin.resolve("manifest.jar")))) {
            jar.putNextEntry(new ZipEntry("META-INF/services/org.apache.kafka.connect.storage.Converter"));
            jar.write("io.confluent.connect.avro.AvroConverter\n".getBytes(UTF_8));
        }
        return plugin.getParent();
    }

    private static void await(ConnectWorker worker, Callable<String> actual, String expected) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .failFast(() -> worker.process().assertRunning())
                .until(actual, text -> text.contains(expected));
    }

    /** Sends a GET request, or a POST request if there is a body. */
    private static String http(String path, String body) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create("http://" + CLUSTER.http(1) + path))
                .method(body.isEmpty() ? "GET" : "POST", HttpRequest.BodyPublishers.ofString(body));
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }
}
