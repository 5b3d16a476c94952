package io.flotilla.client.internal.batch;

import io.flotilla.model.record.Codec;
import io.flotilla.model.retry.Backoff;

/** The settings of a {@link Sender}. Each part is validated by its constructor. */
public record ProducerSettings(Batching batching, Delivery delivery) {
    /**
     * Batching and buffering.
     *
     * @param batchBytes the maximum batch size; a larger record gets a batch of its own
     * @param lingerMs how long a batch may wait for more records
     * @param bufferBytes the limit on the total size of incomplete records
     * @param maxBlockMs how long a record may wait for buffer memory or for its topic's metadata
     * @param backlogBatchBytes what batchBytes may grow to while a partition has a backlog
     */
    public record Batching(
            int batchBytes, long lingerMs, long bufferBytes, long maxBlockMs, Codec codec, int backlogBatchBytes) {
        /** Batches do not grow. */
        public Batching(int batchBytes, long lingerMs, long bufferBytes, long maxBlockMs, Codec codec) {
            this(batchBytes, lingerMs, bufferBytes, maxBlockMs, codec, batchBytes);
        }

        public Batching {
            if (batchBytes < 0 || lingerMs < 0 || bufferBytes <= 0 || maxBlockMs < 0) {
                throw new IllegalArgumentException(
                        "batch.size, linger.ms and max.block.ms must be at least 0, and buffer.memory at least 1");
            }
        }
    }

    /**
     * Delivery guarantees.
     *
     * @param idempotent whether each record is written once and in order despite retries
     * @param inFlightMax the maximum number of in-flight batches per partition
     * @param retriesMax the maximum number of attempts after the first
     */
    public record Delivery(Acks acks, boolean idempotent, int inFlightMax, int retriesMax, Timing timing) {
        /** The leader deduplicates against a producer's last five batches in each partition. */
        public static final int IDEMPOTENT_IN_FLIGHT_MAX = 5;

        public Delivery {
            if (inFlightMax < 1 || retriesMax < 0) {
                throw new IllegalArgumentException(
                        "max.in.flight.requests.per.connection must be at least 1, and retries at least 0");
            }
            if (idempotent && (acks != Acks.ALL || inFlightMax > IDEMPOTENT_IN_FLIGHT_MAX || retriesMax == 0)) {
                throw new IllegalArgumentException("enable.idempotence needs acks=all, retries above 0 and at most "
                        + IDEMPOTENT_IN_FLIGHT_MAX + " in max.in.flight.requests.per.connection");
            }
        }
    }

    /**
     * Timeouts and backoffs.
     *
     * @param deliveryTimeoutMs from send to completion, including retries
     * @param requestTimeoutMs the timeout of one attempt
     * @param retries the backoff between a partition's retries
     * @param reconnects the backoff between connection attempts
     */
    public record Timing(
            long deliveryTimeoutMs, long requestTimeoutMs, Backoff.Limits retries, Backoff.Limits reconnects) {
        public Timing {
            if (deliveryTimeoutMs <= 0 || requestTimeoutMs <= 0) {
                throw new IllegalArgumentException("delivery.timeout.ms and request.timeout.ms must be at least 1");
            }
        }
    }
}
