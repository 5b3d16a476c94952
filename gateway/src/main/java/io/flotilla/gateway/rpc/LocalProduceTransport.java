package io.flotilla.gateway.rpc;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.rpc.GrpcProduceTransport;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Durability;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Produces to this broker by calling {@link ProduceApi}, within the limits of a Produce stream, and to other brokers
 * through another transport. Every command must expect a response. Confined to the loop.
 */
final class LocalProduceTransport implements ProduceTransport {
    private final Endpoint self;
    private final DataPath path;
    private final MessagePool messages;
    private final CallContext caller;
    private final Executor loop;
    private final ProduceTransport remote;

    /** @param caller of the internal listener, as in a forwarded request */
    LocalProduceTransport(
            Endpoint self,
            DataPath path,
            MessagePool messages,
            CallContext caller,
            Executor loop,
            ProduceTransport remote) {
        this.self = self;
        this.path = path;
        this.messages = messages;
        this.caller = caller;
        this.loop = loop;
        this.remote = remote;
    }

    @Override
    public ProduceStream open(Endpoint broker, StreamListener listener) {
        return broker.equals(self) ? new LocalStream(listener) : remote.open(broker, listener);
    }

    @Override
    public void initProducer(Endpoint broker, long timeoutMs, IdentityListener listener) {
        remote.initProducer(broker, timeoutMs, listener);
    }

    private final class LocalStream implements ProduceStream {
        private final ProduceApi api = new ProduceApi(path);
        private final StreamListener listener;

        /** Commands beyond the stream's limits. Their bytes belong to the sender, which accounts for them. */
        private final Queue<ProduceCommand> waiting = new ArrayDeque<>();

        /** Bytes of the copies that partitions still hold. */
        private final AtomicLong heldBytes = new AtomicLong();

        private int inFlight;
        private boolean closed;

        LocalStream(StreamListener listener) {
            this.listener = listener;
        }

        @Override
        public void send(ProduceCommand command) {
            waiting.add(command);
        }

        @Override
        public void flush() {
            while (!waiting.isEmpty()
                    && heldBytes.get() < path.settings().produceBytesMax()
                    && inFlight < path.settings().produceRequestsMax()) {
                submit(waiting.remove());
            }
        }

        /**
         * The leader changes batches in place while the sender may resend them, so it gets a copy. Writing a heap
         * buffer to a file would copy it to direct memory anyway.
         */
        private void submit(ProduceCommand command) {
            MessagePool.Lease copy = messages.allocate(command.sizeBytes());
            ByteBuffer batches = command.copyTo(copy.bytes().duplicate());
            heldBytes.addAndGet(batches.remaining());
            inFlight++;
            var append = new Append(command.correlationId(), copy);
            try {
                api.produce(GrpcProduceTransport.fields(command), batches, caller, append.arrivedNanos, append);
            } catch (RuntimeException e) {
                append.onConsumed();
                append.onFailed(CallFailures.toError("a Publish request", e));
            }
        }

        private void onResult(ProduceResult result) {
            inFlight--;
            if (!closed) {
                listener.onResponse(result);
                flush();
            }
        }

        @Override
        public void close() {
            closed = true;
            waiting.clear();
        }

        /** Called on the partition's threads, or within {@link #submit}. */
        private final class Append implements AppendCallback {
            private final long correlationId;
            private final long arrivedNanos = path.clock().nanos();

            /** Null once consumed. */
            private MessagePool.@Nullable Lease copy;

            Append(long correlationId, MessagePool.Lease copy) {
                this.correlationId = correlationId;
                this.copy = copy;
            }

            @Override
            public void onConsumed() {
                if (copy != null) {
                    int bytes = copy.bytes().limit();
                    copy.close();
                    copy = null;
                    if (heldBytes.getAndAdd(-bytes) >= path.settings().produceBytesMax()) {
                        loop.execute(LocalStream.this::flush);
                    }
                }
            }

            @Override
            public void onLocalAppend() {
                path.events().onAppended(path.clock().nanos() - arrivedNanos);
            }

            @Override
            public void onAcknowledged(AppendResult result) {
                respond(new ProduceResult(
                        correlationId,
                        result.baseOffset(),
                        result.leaderEpoch(),
                        result.appendTimeMs(),
                        result.durability(),
                        result.duplicate(),
                        null));
            }

            @Override
            public void onFailed(FlotillaError error) {
                path.events().onProduceFailed(error.code());
                respond(new ProduceResult(correlationId, -1, -1, -1, Durability.SYNCED, false, error));
            }

            private void respond(ProduceResult result) {
                path.events().onProduced(path.clock().nanos() - arrivedNanos);
                loop.execute(() -> onResult(result));
            }
        }
    }
}
