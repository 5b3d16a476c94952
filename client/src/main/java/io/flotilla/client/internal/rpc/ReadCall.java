package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One blocking Read call. Not thread-safe. Its owner cancels it. */
public final class ReadCall {
    private final BlockingClientCall<?, ReadResponse> call;
    private boolean confirmed;
    private boolean ended;

    public ReadCall(ChannelPool channels, Endpoint broker, ReadRequest request) {
        int bytesMax =
                request.getMaxMessageBytes() == 0 ? FetchTransport.MESSAGE_BYTES_MAX : request.getMaxMessageBytes();
        this.confirmed = request.getFilter().isEmpty();
        this.call = ClientCalls.blockingV2ServerStreamingCall(
                channels.to(broker),
                StreamServiceGrpc.getReadMethod(),
                CallOptions.DEFAULT,
                request.toBuilder().setMaxMessageBytes(bytesMax).build());
    }

    /** Returns null on timeout, on an interrupt and at the end. Throws a FlotillaException if the call fails. */
    public @Nullable ReadResponse next(long timeoutNanos) {
        try {
            ReadResponse response = call.read(Math.max(1, timeoutNanos), TimeUnit.NANOSECONDS);
            ended = response == null;
            if (response != null && !confirmed && !response.getFiltered()) {
                throw FlotillaError.notApplied(
                                ErrorCode.UNSUPPORTED_VERSION,
                                "the broker ignored the filter; upgrade it to version 1.1, or read without a filter")
                        .exception();
            }
            confirmed = true;
            return response;
        } catch (StatusException e) {
            throw StatusErrors.ofFailure(e).exception();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        } catch (TimeoutException e) {
            return null;
        }
    }

    public boolean hasEnded() {
        return ended;
    }

    public void cancel() {
        call.cancel("the read has ended", null);
    }
}
