package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches to append to one partition, all or none.
 *
 * @param context the caller and its deadline; a request that expires before the append is rejected
 * @param leaderEpoch the leader epoch known to the client; -1 skips the check
 * @param batches encoded batches between position and limit; writable, because the leader assigns offsets in place;
 *     owned by the partition until {@link AppendCallback#onConsumed}
 * @param sparse null for consecutive sequences
 * @param kafka null unless the batch came from a Kafka client
 * @param transaction null unless the batches are transactional; they are then of one producer and epoch
 */
public record AppendRequest(
        CallContext context,
        int leaderEpoch,
        Acks acks,
        ByteBuffer batches,
        @Nullable Sparse sparse,
        @Nullable KafkaOrigin kafka,
        @Nullable Transactional transaction) {

    /** @param verifyOnly the client adds partitions to its transaction itself (before KIP-890) */
    public record Transactional(String transactionalId, boolean verifyOnly) {}

    /**
     * A single batch of a Kafka client.
     *
     * @param receivedBytes its size as the client sent it; {@code max.message.bytes} applies to that
     * @param validated set if the entry is Kafka-encoded, and is then trusted; null if the batch was converted
     * @param mayStartAtAnySequence whether it may skip sequences as the first batch of an unknown producer (KIP-360),
     *     or the first after a restore; evaluated on the loop, after the earlier requests were appended or rejected
     * @param clusterHasMirrors if so, its producer id may be from another cluster
     */
    public record KafkaOrigin(
            int receivedBytes,
            KafkaBatchValidator.@Nullable Valid validated,
            BooleanSupplier mayStartAtAnySequence,
            boolean clusterHasMirrors) {}

    /**
     * Allows gaps in the sequences. The batches are uncompressed, of one producer and ascending; acks is ALL.
     *
     * @param previous the required sparse sequence of the producer's last batch; -1 skips the check
     */
    public record Sparse(long previous) {}

    public AppendRequest(CallContext context, int leaderEpoch, Acks acks, ByteBuffer batches) {
        this(context, leaderEpoch, acks, batches, null, null, null);
    }

    /** Whether the gateway of this or another broker wrote the batches. Its requests are sparse or transactional. */
    public boolean isFromGateway() {
        return (sparse != null || transaction != null)
                && context.listener().equals(BrokerRegistration.INTERNAL_LISTENER);
    }

    public AppendRequest withBatches(ByteBuffer replacement) {
        return new AppendRequest(context, leaderEpoch, acks, replacement, sparse, kafka, transaction);
    }

    /** Releases the request's buffer and, unless acks is NONE, reports the error. */
    public void reject(AppendCallback callback, FlotillaError error) {
        callback.onConsumed();
        if (acks != Acks.NONE) {
            callback.onFailed(error);
        }
    }
}
