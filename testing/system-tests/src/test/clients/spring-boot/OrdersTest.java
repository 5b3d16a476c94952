package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.testkit.FlotillaCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.Mono;

/** Uses the client and the test kit beside the Netty of WebFlux and the kafka-clients of spring-kafka. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"server.address=127.0.0.1", "logging.level.org.apache=ERROR"})
@DirtiesContext
@Timeout(360)
class OrdersTest {
    @RegisterExtension
    static final FlotillaCluster NODE = FlotillaCluster.inProcess();

    @DynamicPropertySource
    static void flotilla(DynamicPropertyRegistry properties) {
        properties.add("spring.kafka.bootstrap-servers", NODE::bootstrapServers);
    }

    @SpringBootConfiguration
    @EnableAutoConfiguration
    static class Application {
        @Bean
        Producer producer(@Value("${spring.kafka.bootstrap-servers}") String servers) {
            return new Producer(Map.of("bootstrap.servers", servers));
        }

        @Bean
        RouterFunction<ServerResponse> orders(Producer producer) {
            return RouterFunctions.route()
                    .POST(
                            "/orders",
                            request -> Mono.fromFuture(producer.send(ProducerRecord.of("orders", "17", "placed")))
                                    .then(ServerResponse.ok().build()))
                    .build();
        }
    }

    @Test
    void nodeInProcessServesBothClients(@Value("${local.server.port}") int port) throws Exception {
        NODE.createTopic("orders", 1);
        WebClient.create("http://127.0.0.1:" + port)
                .post()
                .uri("/orders")
                .retrieve()
                .toBodilessEntity()
                .block();
        sendWithSpringKafka(NODE, "paid");

        assertThat(consume(NODE, "orders", 2)).containsExactly("placed", "paid");
    }

    @Test
    void forkedNodesServeBothClientsThroughAFailover() throws Exception {
        try (FlotillaCluster cluster = FlotillaCluster.threeNodes().start();
                Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            cluster.createTopic("orders", 1);
            sendWithSpringKafka(cluster, "placed");
            cluster.killLeader("orders", 0);
            producer.send(ProducerRecord.of("orders", "17", "paid")).get();

            assertThat(consume(cluster, "orders", 2)).containsExactly("placed", "paid");
        }
    }

    /** The client gets the codecs of Boot's kafka-clients, and the node loads its own native libraries beside them. */
    @Test
    void everyCodecCarriesALargeRecord() throws Exception {
        NODE.createTopic("large", 1);
        String value = "order ".repeat(100_000);
        List<String> codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
        for (String codec : codecs) {
            try (Producer producer =
                    new Producer(Map.of("bootstrap.servers", NODE.bootstrapServers(), "compression.type", codec))) {
                producer.send(ProducerRecord.of("large", codec, value)).get();
            }
        }

        assertThat(consume(NODE, "large", codecs.size())).map(value::equals).containsOnly(true);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void nodeInProcessLogsThroughTheApplication(CapturedOutput output) {
        NODE.restart(1);

        assertThat(output.getOut()).containsPattern("INFO \\d+ --- .* node 1 stopped");
    }

    @Test
    void invalidConfigIsRejected() {
        assertThatThrownBy(FlotillaCluster.inProcess().withConfig("num.partition", "2")::start)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("did you mean num.partitions?");
    }

    private static void sendWithSpringKafka(FlotillaCluster cluster, String value) throws Exception {
        var producers = new DefaultKafkaProducerFactory<>(
                Map.of("bootstrap.servers", cluster.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer());
        try {
            new KafkaTemplate<>(producers).send("orders", "17", value).get();
        } finally {
            producers.destroy();
        }
    }

    private static List<String> consume(FlotillaCluster cluster, String topic, int count) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = new Consumer(Map.of(
                "bootstrap.servers", cluster.bootstrapServers(), "group.id", topic, "auto.offset.reset", "earliest"))) {
            consumer.subscribe(List.of(topic));
            while (values.size() < count) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(new String(record.value(), UTF_8)));
            }
        }
        return values;
    }
}
