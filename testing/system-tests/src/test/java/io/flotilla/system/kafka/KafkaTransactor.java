package io.flotilla.system.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the scenario of {@link KafkaTransactionProgramsTest} with whichever kafka-clients is on the class path. */
final class KafkaTransactor {
    private KafkaTransactor() {}

    /** The arguments are the bootstrap servers, and the name of the topic, the group and the transactional id. */
    public static void main(String[] args) {
        String name = args[1];
        var partition = new TopicPartition(name, 0);
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                args[0],
                "group.id",
                name,
                "isolation.level",
                "read_committed",
                "enable.auto.commit",
                false,
                "fetch.max.wait.ms",
                50);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
                var first = producer(args[0], name)) {
            begin(first, name, "committed");
            first.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(1)), consumer.groupMetadata());
            first.commitTransaction();
            begin(first, name, "aborted");
            first.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(2)), consumer.groupMetadata());
            first.abortTransaction();
            begin(first, name, "zombie");
            try (var second = producer(args[0], name);
                    var other = producer(args[0], name + "-other")) {
                try {
                    first.commitTransaction();
                } catch (ProducerFencedException e) {
                    System.out.println("fenced");
                }
                System.out.println("offset "
                        + consumer.committed(Set.of(partition)).get(partition).offset());
                begin(second, name, "successor");
                second.commitTransaction();
                begin(second, name, "aborted last");
                begin(other, name, "open");
                second.abortTransaction();
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                readUntil(consumer, partition, 9);
                other.commitTransaction();
                readUntil(consumer, partition, 12);
            }
        }
    }

    private static KafkaProducer<String, String> producer(String bootstrap, String id) {
        var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "transactional.id", id),
                new StringSerializer(),
                new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private static void begin(KafkaProducer<String, String> producer, String topic, String value) {
        producer.beginTransaction();
        var unused = producer.send(new ProducerRecord<>(topic, value));
        producer.flush();
    }

    private static void readUntil(KafkaConsumer<String, String> consumer, TopicPartition partition, long offset) {
        while (consumer.position(partition) < offset) {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> System.out.println(record.value()));
        }
        System.out.println("end");
    }
}
