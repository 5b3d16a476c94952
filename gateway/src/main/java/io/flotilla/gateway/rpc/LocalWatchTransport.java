package io.flotilla.gateway.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.api.metadata.WatchSink;
import io.flotilla.client.internal.routing.MetadataUpdate;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.client.internal.rpc.Views;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.WatchResponse;
import java.io.UncheckedIOException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Feeds the client's routing from this broker's metadata, with internal endpoints in place of client endpoints. */
record LocalWatchTransport(MetadataApi metadata, Supplier<MetadataImage> image, CallContext caller, Executor loop)
        implements WatchTransport {
    @Override
    public WatchTransport.Watch open(
            Endpoint broker, WatchTransport.Request request, WatchTransport.Listener listener) {
        Sink sink = new Sink(listener);
        metadata.watch(Views.request(request), caller, sink);
        return sink;
    }

    @Override
    public void probe(Endpoint broker, long timeoutMs, ProbeListener listener) {
        loop.execute(listener::alive);
    }

    private MetadataUpdate update(ByteString response) {
        WatchResponse.Builder internal = WatchResponse.newBuilder();
        try {
            internal.mergeFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
        internal.getBrokersBuilderList()
                .forEach(broker -> broker.setEndpoint(image.get()
                        .brokers()
                        .internalEndpoint(broker.getId())
                        .map(Endpoint::toString)
                        .orElse("")));
        return Views.update(internal.build());
    }

    /** Takes one response at a time, so that a busy loop does not accumulate them. */
    private final class Sink implements WatchSink, WatchTransport.Watch {
        private final WatchTransport.Listener listener;
        private Runnable onReady = () -> {};
        private Runnable onCancel = () -> {};
        private volatile boolean ready = true;
        private volatile boolean closed;

        Sink(WatchTransport.Listener listener) {
            this.listener = listener;
        }

        @Override
        public void setHandlers(Runnable onReady, Runnable onCancel) {
            this.onReady = onReady;
            this.onCancel = onCancel;
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public boolean isCancelled() {
            return closed;
        }

        @Override
        public void send(ByteString response) {
            ready = false;
            loop.execute(() -> {
                if (!closed) {
                    listener.updated(update(response));
                    ready = true;
                    onReady.run();
                }
            });
        }

        @Override
        public void fail(FlotillaError error) {
            loop.execute(() -> {
                if (!closed) {
                    listener.broken(error);
                }
            });
        }

        @Override
        public void close() {
            closed = true;
            onCancel.run();
        }
    }
}
