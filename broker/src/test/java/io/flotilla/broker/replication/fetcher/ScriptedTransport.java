package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A transport on which the test plays the leader. */
final class ScriptedTransport implements ReplicaTransport {
    final List<Opened> streams = new ArrayList<>();

    @Override
    public Stream open(ReplicaStreamParams params, long creditBytes, Events events) {
        Opened stream = new Opened(params, events);
        streams.add(stream);
        return stream;
    }

    Opened last() {
        return streams.get(streams.size() - 1);
    }

    /** A stream that the follower opened. */
    static final class Opened implements Stream {
        final ReplicaStreamParams params;
        final List<ReplicaRequest> sent = new ArrayList<>();
        private final List<ReplicaRequest> waiting = new ArrayList<>();
        private final Events events;
        long grantedBytes;
        int heartbeats;
        boolean closed;

        Opened(ReplicaStreamParams params, Events events) {
            this.params = params;
            this.events = events;
        }

        void leaderHeartbeats() {
            events.onHeartbeat();
        }

        void leaderResponds(PartitionId partition, int bytes) {
            ReplicaResponseHeader header = new ReplicaResponseHeader(5, 1, 0, 0, 0, 0, null, null, null);
            events.onResponse(partition, new ReceivedResponse(header, ByteBuffer.allocate(bytes)), () -> {});
        }

        void breaks() {
            events.onClosed(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "connection reset"));
        }

        @Override
        public void enqueue(PartitionId partition, ReplicaRequest request) {
            waiting.add(request);
        }

        @Override
        public void send() {
            sent.addAll(waiting);
            waiting.clear();
        }

        @Override
        public void grant(long bytes) {
            grantedBytes += bytes;
        }

        @Override
        public void heartbeat() {
            heartbeats++;
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
