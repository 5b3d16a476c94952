package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;

/** Opens replica streams to leaders, over gRPC or a simulated network. Thread-safe. */
public interface ReplicaTransport {
    /**
     * Opens a stream without blocking.
     *
     * @param creditBytes bytes of batches that the leader may send before {@link Stream#grant} adds more
     * @param events called serially, possibly before this method returns
     */
    Stream open(ReplicaStreamParams params, long creditBytes, Events events);

    /** A replica stream. Thread-safe; calls are ignored once it is closed. */
    interface Stream {
        /** Queues a request for the next {@link #send}. Requests arrive in order or not at all. */
        void enqueue(PartitionId partition, ReplicaRequest request);

        /** Sends the queued requests, merged into as few messages as possible. */
        void send();

        /** Lets the leader send this many more bytes of batches. */
        void grant(long bytes);

        void heartbeat();

        /** Closes the stream. Only events that are already in flight may follow. */
        void close();
    }

    /** The callbacks of one stream. They must not block. */
    interface Events {
        /** The leader sent a heartbeat. The first one means that it accepted the stream. */
        void onHeartbeat();

        /** @param release must be called once the response's batches are no longer used */
        void onResponse(PartitionId partition, ReceivedResponse response, Runnable release);

        /** The stream closed or failed to open. No event follows. */
        void onClosed(FlotillaError why);
    }
}
