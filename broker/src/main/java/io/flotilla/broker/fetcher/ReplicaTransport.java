package io.flotilla.broker.fetcher;

import io.flotilla.broker.partition.replication.ReceivedResponse;
import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;

/**
 * Opens replica streams to leaders: gRPC, a simulator's network, or whatever measures better. Safe for any thread; the
 * wiring closes what it is made of.
 */
public interface ReplicaTransport {
    /**
     * Begins to open a stream, without waiting.
     *
     * @param creditBytes bytes of batches that may be under way before {@link Stream#grant} gives more
     * @param events hears of the stream, one call at a time, possibly before this method returns
     */
    Stream open(ReplicaStreamParams params, long creditBytes, Events events);

    /** One stream, until it closes. Safe for any thread; does nothing once closed. */
    interface Stream {
        /** Takes a question for the next {@link #send}; questions arrive in order or not at all. */
        void enqueue(PartitionId partition, ReplicaRequest request);

        /** Sends what was asked since the last time, in few messages. */
        void send();

        /** Lets the leader send this many more bytes of batches. */
        void grant(long bytes);

        /** Tells the leader that this end is alive. */
        void heartbeat();

        /** Ends the stream; no event follows but those under way. */
        void close();
    }

    /** Hears of one stream. Must not block. */
    interface Events {
        /** The leader said something that is no answer: it accepted the stream, or is alive. */
        void onHeartbeat();

        /** @param release must be called once the response's batches are no longer used */
        void onResponse(PartitionId partition, ReceivedResponse response, Runnable release);

        /** The stream is closed, or was never opened; the last event. */
        void onClosed(FlotillaError why);
    }
}
