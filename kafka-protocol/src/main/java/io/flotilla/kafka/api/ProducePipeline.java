package io.flotilla.kafka.api;

import com.google.common.cache.CacheBuilder;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.v1.TopicRef;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Links each idempotent batch of a connection to the one that was sent before it to the same partition. If that one
 * failed and will be retried, this one must neither overtake it nor get a sequence error. Thread-safe.
 */
final class ProducePipeline {
    /** Beyond this, a batch is treated as if it had no predecessor, as Kafka treats every batch. */
    private static final int PARTITIONS_MAX = 1_024;

    /** The last batch of each producer and partition, while it is in flight or awaits its retry. */
    private final Map<Key, Batch> last = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(PARTITIONS_MAX)
            .<Key, Batch>build()
            .asMap();

    /** The topic is hashed because its name is unchecked input. */
    private record Key(int topicHash, int partition, long producerId, int producerEpoch) {}

    /** Adds the connection's next batch. A retry has no predecessor, because clients resend from their oldest batch. */
    Batch add(TopicRef topic, int partition, BatchView header) {
        var key = new Key(topic.hashCode(), partition, header.producerId(), header.producerEpoch());
        Batch previous = last.get(key);
        int sequence = header.baseSequence();
        var batch = new Batch(
                key, sequence, previous != null && previous.baseSequence < sequence ? previous.retriable : null);
        last.put(key, batch);
        return batch;
    }

    /** One attempt to append a batch. */
    final class Batch {
        private final Key key;
        private final int baseSequence;
        private final AtomicBoolean retriable = new AtomicBoolean();

        /** Only the flag, so that a connection's batches do not form a chain in memory. */
        private final @Nullable AtomicBoolean previousRetriable;

        private Batch(Key key, int baseSequence, @Nullable AtomicBoolean previousRetriable) {
            this.key = key;
            this.baseSequence = baseSequence;
            this.previousRetriable = previousRetriable;
        }

        /** Never changes back to false. */
        boolean followsRetriableFailure() {
            return previousRetriable != null && previousRetriable.get();
        }

        void complete(boolean failedRetriably) {
            if (failedRetriably) {
                retriable.set(true);
            } else {
                last.remove(key, this);
            }
        }
    }
}
