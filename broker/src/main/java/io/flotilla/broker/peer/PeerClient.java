package io.flotilla.broker.peer;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.CompareReplicaRequest;
import io.flotilla.proto.internal.v1.CompareReplicaResponse;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.GetTrafficRequest;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ListLogDirsRequest;
import io.flotilla.proto.internal.v1.ListLogDirsResponse;
import io.flotilla.proto.internal.v1.MeasureLagRequest;
import io.flotilla.proto.internal.v1.MeasureLagResponse;
import io.flotilla.proto.internal.v1.MoveLogsRequest;
import io.flotilla.proto.internal.v1.MoveLogsResponse;
import io.flotilla.proto.internal.v1.TrimReplicaRequest;
import io.flotilla.proto.internal.v1.TrimReplicaResponse;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Sends requests to the internal listener of any broker, including this one, without retries. Futures fail with a
 * FlotillaException if the broker is not registered, does not respond or returns an error. Thread-safe.
 */
public interface PeerClient {
    /** The broker to call, the metadata that has its endpoint, and the request timeout. */
    record Target(int brokerId, MetadataImage image, long timeoutMs) {}

    CompletableFuture<DigestReplicaResponse> digestReplica(Target target, DigestReplicaRequest request);

    CompletableFuture<CompareReplicaResponse> compareReplica(Target target, CompareReplicaRequest request);

    CompletableFuture<TrimReplicaResponse> trimReplica(Target target, TrimReplicaRequest request);

    CompletableFuture<ListLogDirsResponse> listLogDirs(Target target, ListLogDirsRequest request);

    CompletableFuture<GetTrafficResponse> getTraffic(Target target, GetTrafficRequest request);

    CompletableFuture<MoveLogsResponse> moveLogs(Target target, MoveLogsRequest request);

    CompletableFuture<MeasureLagResponse> measureLag(Target target, MeasureLagRequest request);

    CompletableFuture<CoordinateResponse> coordinate(Target target, CoordinateRequest request);

    CompletableFuture<WhoAreYouResponse> whoAreYou(Target target);

    /** The time until the caller's deadline: at least 1 ms, and 5 minutes if it has none. */
    long remainingMs(CallContext caller);
}
