package io.flotilla.broker.peer;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.ResolveRequest;
import io.flotilla.proto.internal.v1.ResolveResponse;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;

/**
 * Sends transaction requests to the internal listener of any broker, including this one, without retries. Sets their
 * cluster id. Thread-safe; callbacks run on any thread.
 */
public interface TransactionPeers {
    /** Calls {@code onResult} for each response. Ends with a confirmed response or a failure. */
    void enlist(int brokerId, EnlistRequest.Builder request, ResultCallback<EnlistResponse> callback);

    void resolve(int brokerId, ResolveRequest.Builder request, ResultCallback<ResolveResponse> callback);

    void writeMarkers(int brokerId, WriteMarkersRequest.Builder request, ResultCallback<WriteMarkersResponse> callback);

    void forward(
            int brokerId,
            ForwardTransactionRequest.Builder request,
            ResultCallback<ForwardTransactionResponse> callback);
}
