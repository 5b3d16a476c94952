package io.flotilla.client.internal.batch;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/** Sends batches to brokers. Called by the producer's loop, which also runs the listeners. */
public interface ProduceTransport {
    /** Opens a stream. All failures, including a failure to connect, go to the listener. */
    ProduceStream open(Endpoint broker, StreamListener listener);

    /** Requests a producer id from any broker. Exactly one listener method is called. */
    void initProducer(Endpoint broker, long timeoutMs, IdentityListener listener);

    /**
     * One request to append.
     *
     * @param timeoutMs the request timeout; a batch that times out before the append is rejected as NOT_APPLIED
     * @param entries the encoded batches, each from position to limit; must not change until the response arrives
     * @param sparseAfter set if sequences may have gaps: the sequence of the batch that must precede this one, or -1
     *     for any
     * @param transactionalId empty unless the batch is transactional
     */
    record ProduceCommand(
            long correlationId,
            Destination destination,
            Acks acks,
            int timeoutMs,
            List<ByteBuffer> entries,
            OptionalLong sparseAfter,
            String transactionalId) {
        public ProduceCommand(
                long correlationId,
                Destination destination,
                Acks acks,
                int timeoutMs,
                ByteBuffer entry,
                OptionalLong sparseAfter) {
            this(correlationId, destination, acks, timeoutMs, List.of(entry), sparseAfter, "");
        }

        public int sizeBytes() {
            int bytes = 0;
            for (ByteBuffer entry : entries) {
                bytes += entry.remaining();
            }
            return bytes;
        }

        /** Copies the entries into an empty buffer, and returns it flipped. */
        public ByteBuffer copyTo(ByteBuffer target) {
            entries.forEach(entry -> target.put(entry.duplicate()));
            return target.flip();
        }
    }

    /** A partition, and the leader epoch that fences the write. */
    record Destination(TopicId topic, int partition, int leaderEpoch) {}

    /** An open stream to one broker. */
    interface ProduceStream {
        /** May buffer the command until {@link #flush}. */
        void send(ProduceCommand command);

        /** Writes all buffered commands to the connection. */
        default void flush() {}

        /** Closes the stream. The listener is not called again. */
        void close();
    }

    /** Receives a stream's responses. */
    interface StreamListener {
        void onResponse(ProduceResult response);

        /** The stream has failed. The outcome of its in-flight batches is unknown. */
        void broken(FlotillaError error);
    }

    /** Receives the result of {@link #initProducer}. */
    interface IdentityListener {
        void allocated(Identity identity);

        void failed(FlotillaError error);
    }

    /** An idempotent producer's id and epoch. */
    record Identity(long producerId, int producerEpoch) {}
}
