package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.FetchTransport.FetchCommand;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.fetch.FetchTransport.StreamListener;
import io.flotilla.client.internal.rpc.HotMethods.FetchFrame;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.IsolationLevel;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Fetch stream. If the client checks CRCs, it tells the broker, which may then skip its own check. A response with
 * a bad CRC is dropped and fetched again with the broker's check enabled, so that the broker finds and repairs the
 * corruption (R19). Called by the client's loop.
 */
final class GrpcFetchStream implements FetchTransport.FetchStream, BidiCall.Receiver<Runnable> {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcFetchStream.class);

    private final StreamListener listener;
    private final boolean checkCrcs;
    private final IsolationLevel isolation;
    private final BidiCall<FetchRequest, FetchFrame, Runnable> call;

    /** The fetches in flight that the broker need not verify, by correlation id. */
    private final Map<Long, FetchCommand> unverified = new HashMap<>();

    GrpcFetchStream(BidiCall.Target target, StreamListener listener, boolean checkCrcs, IsolationLevel isolation) {
        this.isolation = isolation;
        this.listener = listener;
        this.checkCrcs = checkCrcs;
        this.call = BidiCall.open(target, HotMethods.FETCH, this::translate, this);
    }

    /** Returns the task that handles a message on the client's loop. */
    private Runnable translate(FetchFrame frame) {
        FetchResponse fields = frame.fields();
        if (fields.hasAnnouncedNextOffset()) {
            return () -> listener.onNextOffset(fields.getCorrelationId(), fields.getAnnouncedNextOffset());
        }
        FetchResult response = response(frame);
        return () -> onResponse(response);
    }

    /** Checks CRCs on Netty's event loop, while the received bytes are still in the CPU cache. */
    private FetchResult response(FetchFrame frame) {
        FetchResponse fields = frame.fields();
        return new FetchResult(
                fields.getCorrelationId(),
                frame.batches(),
                isolation == IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                        ? fields.getLastStableOffset()
                        : fields.getHighWatermark(),
                fields.hasError() ? Errors.ofMessage(fields.getError()) : null,
                checkCrcs && BatchCheck.storedRegion(frame.batches()) == null,
                fields.hasPreferredReadReplica() ? fields.getPreferredReadReplica() : -1);
    }

    @Override
    public void send(FetchCommand command) {
        if (checkCrcs) {
            unverified.put(command.correlationId(), command);
        }
        call.send(GrpcFetchTransport.request(command, checkCrcs, isolation));
    }

    @Override
    public void received(Runnable handler) {
        handler.run();
    }

    private void onResponse(FetchResult response) {
        FetchCommand command = unverified.remove(response.correlationId());
        if (command == null || response.checked()) {
            listener.onResponse(response);
            return;
        }
        LOG.warn(
                "Fetch of partition {} of topic {} at offset {} returned a corrupt batch; retrying",
                command.where().partition(),
                command.where().topic(),
                command.offset());
        call.send(GrpcFetchTransport.request(command, false, isolation));
    }

    @Override
    public void broken(FlotillaError error) {
        listener.broken(error);
    }

    @Override
    public void close() {
        call.close();
    }
}
