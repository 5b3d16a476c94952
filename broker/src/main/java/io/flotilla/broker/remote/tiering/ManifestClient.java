package io.flotilla.broker.remote.tiering;

import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the coordinator of a tiered partition's manifest, without retries. Thread-safe. Futures fail with a
 * FlotillaException: FENCED_LEADER_EPOCH if a later leader has opened the manifest, and OFFSET_OUT_OF_RANGE if the
 * caller must discard its object and open the manifest again. After any other error the request can be repeated.
 */
@FunctionalInterface
public interface ManifestClient {
    CompletableFuture<ManifestResponse> call(ManifestRequest request);

    /** Fences earlier leaders. It must succeed before the first upload, which could otherwise count as an orphan. */
    default CompletableFuture<ManifestSummary> open(ManifestId id, int leaderEpoch) {
        return change(id, leaderEpoch, ManifestRequest.newBuilder().setOpen(true));
    }

    /** The object must start at the manifest's end. If the manifest has no objects, it may start later. */
    default CompletableFuture<ManifestSummary> commit(ManifestId id, int leaderEpoch, RemoteObject object) {
        return change(id, leaderEpoch, ManifestRequest.newBuilder().setCommit(object));
    }

    default CompletableFuture<ManifestSummary> trim(ManifestId id, int leaderEpoch, TrimManifest trim) {
        return change(id, leaderEpoch, ManifestRequest.newBuilder().setTrim(trim));
    }

    /** Returns at most 1,000 objects. */
    default CompletableFuture<ManifestResponse> find(ManifestId id, FindObjects query) {
        return call(ManifestRequest.newBuilder().setId(id).setFind(query).build());
    }

    private CompletableFuture<ManifestSummary> change(ManifestId id, int leaderEpoch, ManifestRequest.Builder request) {
        return call(request.setId(id).setLeaderEpoch(leaderEpoch).build()).thenApply(ManifestResponse::getSummary);
    }
}
