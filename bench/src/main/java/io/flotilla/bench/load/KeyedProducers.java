package io.flotilla.bench.load;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Kafka's producers with default settings, which take turns and give each record a new key. Used by one thread. */
public final class KeyedProducers implements AutoCloseable {
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final String topic;
    private long sent;

    public KeyedProducers(String bootstrap, String topic, int count) {
        this.topic = topic;
        for (int i = 0; i < count; i++) {
            producers.add(KafkaLoad.newProducer(bootstrap, Map.of()));
            producers.get(i).partitionsFor(topic); // otherwise the first send waits for metadata
        }
    }

    public void send(byte[] value, LoadProducer.Done done) {
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(sent).array();
        var unused = producers
                .get((int) (sent++ % producers.size()))
                .send(new ProducerRecord<>(topic, key, value), (metadata, failure) -> done.ended(failure));
    }

    public void flush() {
        producers.forEach(KafkaProducer::flush);
    }

    @Override
    public void close() {
        producers.forEach(KafkaProducer::close);
    }
}
