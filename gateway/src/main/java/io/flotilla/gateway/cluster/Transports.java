package io.flotilla.gateway.cluster;

import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The Java client's transports, sending to internal listeners on behalf of a caller. Their listeners run on the given
 * loop. Thread-safe; transports are cheap and need no closing, but their streams do.
 */
public interface Transports {
    /** Watches this broker's metadata, whatever endpoint is passed. Brokers appear with their internal endpoints. */
    WatchTransport watch(CallContext caller, Executor loop);

    ProduceTransport produce(CallContext caller, Executor loop);

    FetchTransport fetch(CallContext caller, Executor loop, boolean readCommitted);

    /** This broker's replica of the partition, which a stream can read without {@link #fetch}. */
    Optional<LocalReplica> localReplica(PartitionId partition, CallContext caller);

    /** Sends to the group's coordinator according to this broker's metadata, whatever endpoint is passed. */
    GroupTransport group(String group, CallContext caller, Executor loop);

    /** One CommitOffsets request to the group's coordinator. The result completes on any thread. */
    CompletableFuture<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller);
}
