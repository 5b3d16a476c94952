package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The workloads of Kafka's Java client. Each call runs on its own thread. */
final class KafkaWorkloads {
    private static final int BURST_MAX = 6;
    private static final int PAUSE_MS = 200;

    private KafkaWorkloads() {}

    /** Sends bursts to one partition until the load ends. */
    static void produce(Load load, Map<String, String> overrides, TopicPartition partition, SplittableRandom random) {
        Map<String, Object> config = new HashMap<>(load.config(overrides));
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            int process = load.newProcess(Workload.KAFKA_PRODUCER);
            while (!load.isEnding()) {
                List<Mop.Send> sends =
                        load.beginSend(process, Collections.nCopies(1 + random.nextInt(BURST_MAX), partition));
                List<Mop.Send> results = new ArrayList<>(sends);
                List<Future<RecordMetadata>> pending = sends.stream()
                        .map(send -> producer.send(new ProducerRecord<>(
                                partition.topic(),
                                partition.partition(),
                                Payload.key(send.value()),
                                Payload.encode(partition, send.value()))))
                        .toList();
                for (int i = 0; i < sends.size(); i++) {
                    try {
                        results.set(
                                i,
                                Mop.Send.acked(
                                        sends.get(i).key(),
                                        sends.get(i).value(),
                                        pending.get(i).get().offset()));
                    } catch (ExecutionException e) {
                        load.recordError(process, e.toString());
                    }
                }
                if (load.endSend(process, Workload.KAFKA_PRODUCER, results) == OpType.INFO) {
                    process = load.newProcess(Workload.KAFKA_PRODUCER);
                }
                load.pause(random.nextInt(PAUSE_MS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            load.end();
        }
    }

    /** Runs one member of a classic group until the load ends. */
    static void consume(Load load, Map<String, String> overrides) {
        Map<String, Object> config = new HashMap<>(load.config(Map.of(
                "group.id", load.topic() + "-kafka", "enable.auto.commit", "false", "auto.offset.reset", "earliest")));
        config.putAll(overrides);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var member = new Member(load, load.newProcess(Workload.KAFKA_GROUP), consumer);
            consumer.subscribe(List.of(load.topic()), member);
            while (!load.isEnding()) {
                member.pollAndCommit();
                load.pause(PAUSE_MS);
            }
        }
    }

    /** Reads all partitions from offset 0 until the load ends. */
    static void follow(Load load, Map<String, String> overrides) {
        Map<String, Object> config = new HashMap<>(load.readerConfig(Map.of("auto.offset.reset", "none")));
        config.putAll(overrides);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            int process = load.newProcess(Workload.KAFKA_CONSUMER);
            consumer.assign(
                    load.partitions().stream().map(KafkaWorkloads::kafka).toList());
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
            load.history()
                    .write(
                            process,
                            OpType.OK,
                            Act.ASSIGN,
                            load.partitions().stream()
                                    .map(partition -> new Mop.Position(partition.toString(), 0))
                                    .toList());
            while (!load.isEnding()) {
                load.history().write(process, OpType.INVOKE, Act.POLL, List.of());
                List<Mop.Read> reads = reads(consumer.poll(Duration.ofMillis(PAUSE_MS)));
                load.history().write(process, OpType.OK, Act.POLL, reads);
                reads.forEach(read -> load.onProgress(Workload.KAFKA_CONSUMER, read.key()));
            }
        }
    }

    static List<Mop.Read> reads(ConsumerRecords<byte[], byte[]> records) {
        List<Mop.Read> reads = new ArrayList<>();
        records.forEach(record -> {
            var partition = new TopicPartition(record.topic(), record.partition());
            reads.add(new Mop.Read(
                    partition.toString(), record.offset(), Payload.decode(partition, record.offset(), record.value())));
        });
        return reads;
    }

    static org.apache.kafka.common.TopicPartition kafka(TopicPartition partition) {
        return new org.apache.kafka.common.TopicPartition(partition.topic(), partition.partition());
    }

    private record Member(Load load, int process, KafkaConsumer<byte[], byte[]> consumer)
            implements ConsumerRebalanceListener {
        void pollAndCommit() {
            load.history().write(process, OpType.INVOKE, Act.POLL, List.of());
            var records = consumer.poll(Duration.ofMillis(PAUSE_MS));
            List<Mop.Read> reads = reads(records);
            Map<String, Mop.Position> positions = new TreeMap<>();
            reads.forEach(read -> positions.put(read.key(), new Mop.Position(read.key(), read.offset() + 1)));
            load.history().write(process, OpType.OK, Act.POLL, reads);
            if (reads.isEmpty()) {
                return;
            }
            List<Mop.Position> offsets = List.copyOf(positions.values());
            load.history().write(process, OpType.INVOKE, Act.COMMIT, offsets);
            try {
                consumer.commitSync(records.nextOffsets());
                load.committed(process, Workload.KAFKA_GROUP, offsets);
            } catch (KafkaException e) {
                load.history().write(process, OpType.INFO, Act.COMMIT, offsets);
                load.recordError(process, e.toString());
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<org.apache.kafka.common.TopicPartition> partitions) {
            load.rebalanced(process, OpType.OK, Act.GROUP_ASSIGN, converted(partitions));
        }

        /** Records INFO, because without a commit here the consumer cannot tell whether it was still a member. */
        @Override
        public void onPartitionsRevoked(Collection<org.apache.kafka.common.TopicPartition> partitions) {
            load.rebalanced(process, OpType.INFO, Act.GROUP_REVOKE, converted(partitions));
        }

        private static List<TopicPartition> converted(Collection<org.apache.kafka.common.TopicPartition> partitions) {
            return partitions.stream()
                    .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
                    .toList();
        }
    }
}
