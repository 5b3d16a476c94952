package io.flotilla.bench.load;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Kafka's producer, as the counterpart of a stub. Thread-safe. */
public final class KafkaPublisher implements LoadPublisher {
    private final KafkaProducer<byte[], byte[]> producer;
    private final String topic;
    private final boolean synchronous;
    private final Callback callback;

    /** A synchronous publisher does not linger: the default of 5 ms would limit each caller to 200 calls a second. */
    public KafkaPublisher(
            String bootstrap,
            String topic,
            boolean synchronous,
            int batchBytes,
            int bufferBytes,
            LoadProducer.Done done) {
        Map<String, String> settings = new HashMap<>(synchronous ? LoadClient.NO_LINGER : Map.of());
        settings.put("batch.size", Integer.toString(batchBytes));
        settings.put("buffer.memory", Integer.toString(bufferBytes));
        this.producer = KafkaLoad.newProducer(bootstrap, settings);
        this.topic = topic;
        this.synchronous = synchronous;
        this.callback = (metadata, failure) -> done.ended(failure);
    }

    @Override
    public void publish(List<byte[]> values) throws InterruptedException, ExecutionException {
        List<Future<?>> awaited = new ArrayList<>();
        for (byte[] value : values) {
            Future<?> acknowledgement = producer.send(new ProducerRecord<>(topic, value), callback);
            if (synchronous) {
                awaited.add(acknowledgement);
            }
        }
        for (Future<?> acknowledgement : awaited) {
            acknowledgement.get();
        }
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public void close() {
        producer.close();
    }
}
