package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.InProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's share consumer tools, as separate processes. */
@Tag("process")
class KafkaShareToolsTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1);

    @TempDir
    Path folder;

    @BeforeAll
    static void downloaded() {
        ApacheKafka.assumeDownloaded();
    }

    @Test
    void consoleConsumerAndPerformanceTestReadATopic() throws IOException {
        NODE.createTopic(new NewTopic("jobs", 3, 1));
        List<String> values =
                IntStream.range(0, 3_000).mapToObj(i -> "job-" + i).toList();
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", NODE.address(1)),
                new StringSerializer(),
                new StringSerializer())) {
            values.forEach(value -> {
                var unused = producer.send(new ProducerRecord<>("jobs", value, value));
            });
        }
        String options = " --bootstrap-server " + NODE.address(1) + " --group ";
        for (String group : List.of("console", "perf")) {
            NODE.admin()
                    .alterConfigs(Map.of(
                            ConfigResource.group(group),
                            List.of(ConfigChange.set("share.auto.offset.reset", "earliest"))));
        }

        String console = ApacheKafka.tool(
                folder, "consumer.ConsoleShareConsumer" + options + "console --topic jobs --max-messages 3000");
        String report = ApacheKafka.tool(
                folder,
                "ShareConsumerPerformance" + options
                        + "perf --topic jobs --num-records 3000 --threads 2 --timeout 60000");

        assertThat(console.lines().filter(line -> line.startsWith("job-")).sorted())
                .isEqualTo(values.stream().sorted().toList());
        assertThat(report).contains(", 3000, ").doesNotContain("WARNING");
    }
}
