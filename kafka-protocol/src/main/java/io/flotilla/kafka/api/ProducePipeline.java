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
    /** Beyond this many, old entries are evicted, and their next batch is treated as having no predecessor. */
    private static final int PARTITIONS_MAX = 1_024;

    /** The last batch of each producer and partition, while it is in flight or awaits its retry. */
    private final Map<Key, Batch> last = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(PARTITIONS_MAX)
            .<Key, Batch>build()
            .asMap();

    /** Holds a hash of the topic, because its name is unvalidated client input of any length. */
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

        /** The previous batch's flag. Referencing the batch itself would keep every earlier batch in memory. */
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
