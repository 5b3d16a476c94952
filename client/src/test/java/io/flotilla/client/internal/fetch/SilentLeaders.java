package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Records requests, and responds only when the test does. */
final class SilentLeaders implements FetchTransport {
    private final List<List<OffsetCall>> calls = new ArrayList<>();
    private final List<EpochListener> epochs = new ArrayList<>();
    private final List<FetchCommand> reads = new ArrayList<>();
    private StreamListener stream;
    private Endpoint lastBroker;

    @Override
    public FetchStream open(Endpoint broker, StreamListener listener) {
        stream = listener;
        return new FetchStream() {
            @Override
            public void send(FetchCommand command) {
                reads.add(command);
                stream = listener;
                lastBroker = broker;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {
        calls.add(queries);
    }

    @Override
    public void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener) {
        epochs.add(listener);
    }

    /** The offset lookups, grouped by request. */
    List<List<OffsetCall>> calls() {
        return calls;
    }

    /** The offset lookups of all requests. */
    List<OffsetCall> queries() {
        return calls.stream().flatMap(List::stream).toList();
    }

    List<EpochListener> epochs() {
        return epochs;
    }

    /** Responds without records; the error may be null. */
    void respond(FetchCommand read, FlotillaError error) {
        reads.remove(read);
        stream.onResponse(new FetchResult(read.correlationId(), ByteBuffer.allocate(0), 0, error));
    }

    /** Where the last fetch went. */
    Endpoint lastBroker() {
        return lastBroker;
    }

    /** The listener of the stream that was opened or used last. */
    StreamListener stream() {
        return stream;
    }

    List<FetchCommand> reads() {
        return reads;
    }
}
