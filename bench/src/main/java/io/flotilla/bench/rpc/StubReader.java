package io.flotilla.bench.rpc;

import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.OffsetLedger;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.ManagedChannel;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls Read through a generated blocking stub with default settings, once per pass. Used by one thread. */
public final class StubReader implements LoadConsumer {
    private final ManagedChannel channel;
    private final ReadRequest request;
    private final @Nullable Listener listener;
    private final OffsetLedger offsets = new OffsetLedger();
    private @Nullable Iterator<ReadResponse> responses;

    /** Reads a backlog, and only counts its values. */
    public StubReader(String broker, String topic) {
        this(broker, ReadRequest.newBuilder().setTopic(topic).setStopAtEnd(true).build(), null);
    }

    /** Follows the topic. */
    public StubReader(String broker, String topic, Listener listener) {
        this(broker, ReadRequest.newBuilder().setTopic(topic).build(), listener);
    }

    private StubReader(String broker, ReadRequest request, @Nullable Listener listener) {
        this.channel = Stubs.channel(broker).build();
        this.request = request;
        this.listener = listener;
    }

    @Override
    public Polled poll() {
        if (responses == null) {
            var stub = StreamServiceGrpc.newBlockingStub(channel);
            responses = (request.getStopAtEnd() ? stub.withDeadlineAfter(5, TimeUnit.MINUTES) : stub).read(request);
        }
        if (!responses.hasNext()) {
            throw new IllegalStateException("Read ended before the last record of " + request.getTopic());
        }
        return Stubs.receive(responses.next().getRecordsList(), offsets, listener);
    }

    @Override
    public boolean isAtEnd() {
        while (responses != null && responses.hasNext()) {
            if (responses.next().getRecordsCount() > 0) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void toBeginning() {
        if (!isAtEnd()) {
            throw new IllegalStateException("Read continued after the last record of " + request.getTopic());
        }
        responses = null;
        offsets.clear();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
