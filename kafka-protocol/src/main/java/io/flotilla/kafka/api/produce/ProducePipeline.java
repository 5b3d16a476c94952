package io.flotilla.kafka.api.produce;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.v1.TopicRef;
import java.util.LinkedHashMap;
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

    /** The charge for an entry that outlives its request. */
    private static final int ENTRY_BYTES = 160;

    private final CallMemory memory;

    /** The last batch of each producer and partition, while it is in flight or awaits its retry. */
    private final Map<Key, Batch> last = new LinkedHashMap<>(16, 0.75f, true);

    /** Holds a hash of the topic, because its name is unvalidated client input of any length. */
    private record Key(int topicHash, int partition, long producerId, int producerEpoch) {}

    ProducePipeline(CallMemory memory) {
        this.memory = memory;
    }

    /** Adds the connection's next batch. A retry has no predecessor, because clients resend from their oldest batch. */
    synchronized Batch add(TopicRef topic, int partition, BatchView header) {
        var key = new Key(topic.hashCode(), partition, header.producerId(), header.producerEpoch());
        Batch previous = last.get(key);
        int sequence = header.baseSequence();
        var batch = new Batch(
                key, sequence, previous != null && previous.baseSequence < sequence ? previous.retriable : null);
        onRemoved(last.put(key, batch));
        if (last.size() > PARTITIONS_MAX) {
            onRemoved(last.remove(last.keySet().iterator().next()));
        }
        return batch;
    }

    private void onRemoved(@Nullable Batch batch) {
        if (batch != null && batch.retriable.get()) {
            memory.release(ENTRY_BYTES);
        }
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
            synchronized (ProducePipeline.this) {
                if (!failedRetriably) {
                    last.remove(key, this);
                } else if (!retriable.getAndSet(true) && last.get(key) == this) {
                    memory.charge(ENTRY_BYTES);
                }
            }
        }
    }
}
