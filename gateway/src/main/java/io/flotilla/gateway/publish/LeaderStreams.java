package io.flotilla.gateway.publish;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** One principal's Produce streams, one per leader, opened on demand and closed when idle. Confined to the loop. */
final class LeaderStreams {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** A stream is closed if a response is this late after the request's timeout. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Closes a stream that buffers more timed-out requests than this; the memory budget no longer counts them. */
    private static final int OVERDUE_BYTES_MAX = 16 << 20;

    /** Exactly one method is called, on the loop. */
    interface ResponseHandler {
        void onAcknowledged(long baseOffset, boolean duplicate);

        void onFailed(FlotillaError error);
    }

    private record InFlight(ResponseHandler handler, long deadlineNanos, int bytes) {}

    private final ProduceTransport transport;
    private final ControlLoop loop;
    private final Clock clock;
    private final Map<Endpoint, LeaderStream> streams = new LinkedHashMap<>();
    private long nextCorrelationId;

    LeaderStreams(ProduceTransport transport, ControlLoop loop, Clock clock) {
        this.transport = transport;
        this.loop = loop;
        this.clock = clock;
    }

    /**
     * @param previous the sequence of the batch that must precede these in the log; -1 for any
     * @param transactionalId unless empty, sequences are contiguous and {@code previous} is ignored
     */
    void send(
            Endpoint leader,
            ProduceTransport.Destination destination,
            List<ByteBuffer> batches,
            long previous,
            String transactionalId,
            int timeoutMs,
            ResponseHandler handler) {
        var command = new ProduceTransport.ProduceCommand(
                nextCorrelationId++,
                destination,
                Acks.ALL,
                timeoutMs,
                batches,
                transactionalId.isEmpty() ? OptionalLong.of(previous) : OptionalLong.empty(),
                transactionalId);
        streams.computeIfAbsent(leader, LeaderStream::new).send(command, handler);
    }

    /** Closes all streams and returns true, unless one awaits a response. */
    boolean tryClose() {
        if (streams.values().stream().anyMatch(stream -> !stream.inFlight.isEmpty())) {
            return false;
        }
        List.copyOf(streams.values()).forEach(LeaderStream::close);
        return true;
    }

    private final class LeaderStream implements ProduceTransport.StreamListener {
        private final Endpoint leader;
        private final Map<Long, InFlight> inFlight = new LinkedHashMap<>();
        private final ProduceTransport.ProduceStream stream;
        private ControlLoop.Timer timer;
        private long lastSendNanos;

        LeaderStream(Endpoint leader) {
            this.leader = leader;
            this.stream = transport.open(leader, this);
            this.timer = loop.after(CHECK_INTERVAL_NANOS, this::check);
        }

        void send(ProduceTransport.ProduceCommand command, ResponseHandler handler) {
            lastSendNanos = clock.nanos();
            long deadlineNanos = lastSendNanos + TimeUnit.MILLISECONDS.toNanos(command.timeoutMs());
            inFlight.put(command.correlationId(), new InFlight(handler, deadlineNanos, command.sizeBytes()));
            stream.send(command);
            stream.flush();
        }

        @Override
        public void onResponse(ProduceResult response) {
            InFlight request = inFlight.remove(response.correlationId());
            FlotillaError error = response.error();
            if (request != null && error != null) {
                request.handler().onFailed(error);
            } else if (request != null) {
                request.handler().onAcknowledged(response.baseOffset(), response.duplicate());
            }
        }

        @Override
        public void broken(FlotillaError error) {
            close(FlotillaError.unknown(
                    ErrorCode.LEADER_NOT_AVAILABLE, "the stream to the leader failed: " + error.message()));
        }

        private void check() {
            long nowNanos = clock.nanos();
            boolean expired = nowNanos - lastSendNanos >= IDLE_NANOS;
            long overdueBytes = 0;
            for (InFlight request : inFlight.values()) {
                long overdueNanos = nowNanos - request.deadlineNanos();
                expired |= overdueNanos >= GRACE_NANOS;
                overdueBytes += overdueNanos > 0 ? request.bytes() : 0;
            }
            if (expired || overdueBytes > OVERDUE_BYTES_MAX) {
                close(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "the leader did not respond"));
            } else {
                timer = loop.after(CHECK_INTERVAL_NANOS, this::check);
            }
        }

        private void close() {
            streams.remove(leader);
            timer.cancel();
            stream.close();
        }

        private void close(FlotillaError error) {
            close();
            inFlight.values().forEach(request -> request.handler().onFailed(error));
        }
    }
}
