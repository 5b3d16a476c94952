package io.flotilla.system.kafka;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends the lines of stdin and prints what its group reads, with whichever kafka-clients is on the class path. */
final class KafkaEcho {
    private KafkaEcho() {}

    /** The arguments are the bootstrap servers, the topic and the group protocol. */
    public static void main(String[] args) {
        new Thread(() -> consume(args[0], args[1], args[2])).start();
        Map<String, Object> config = Map.of("bootstrap.servers", args[0]);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                    .lines()
                    .forEach(line -> {
                        var unused = producer.send(new ProducerRecord<>(args[1], line));
                    });
        }
    }

    private static void consume(String bootstrap, String topic, String protocol) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                topic,
                "auto.offset.reset",
                "earliest",
                "group.protocol",
                protocol);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!Thread.interrupted()) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println(record.value()));
            }
        }
    }
}
