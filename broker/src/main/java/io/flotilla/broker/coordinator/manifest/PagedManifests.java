package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.coordinator.manifest.core.ObjectSearch;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Completes the responses of coordinators from the pages that they name, so that callers see only objects, and no
 * request to a coordinator waits for the store. Thread-safe.
 */
public record PagedManifests(ManifestClient coordinators, PageCache pages) implements ManifestClient {
    @Override
    public CompletableFuture<ManifestResponse> call(ManifestRequest request) {
        return coordinators.call(request).thenCompose(response -> {
            if (!response.hasRange()) {
                return CompletableFuture.completedFuture(response);
            }
            long startOffset = response.getSummary().getStartOffset();
            CompletableFuture<List<RemoteObject>> objects = pages.read(request.getId(), response.getRange())
                    .thenApply(all -> all.stream()
                            .filter(object -> object.getNextOffset() > startOffset)
                            .toList());
            return request.hasFind()
                    ? objects.thenCompose(live -> search(request, response, live))
                    // The change is committed, and the coordinator's summary is a safe one.
                    : objects.handle((live, failure) -> failure == null ? completed(response, live) : response);
        });
    }

    /** @param first the objects that the summary counts as one empty object */
    private static ManifestResponse completed(ManifestResponse response, List<RemoteObject> first) {
        ManifestSummary partial = response.getSummary();
        long firstBytes = first.stream().mapToLong(RemoteObject::getSizeBytes).sum();
        return ManifestResponse.newBuilder()
                .setSummary(partial.toBuilder()
                        .setSizeBytes(partial.getSizeBytes() + firstBytes)
                        .setObjects(partial.getObjects() - 1 + first.size())
                        .setFirstNewestMs(first.get(0).getNewestMs())
                        .setFirstSizeBytes(first.get(0).getSizeBytes()))
                .build();
    }

    private CompletableFuture<ManifestResponse> search(
            ManifestRequest request, ManifestResponse response, List<RemoteObject> objects) {
        FindObjects query = request.getFind();
        PageRange range = response.getRange();
        List<RemoteObject> found = ObjectSearch.inPage(request.getId(), objects, query);
        int missing = ObjectSearch.limit(query) - found.size();
        // The range's largest timestamp may belong to an object below the offset.
        if (missing == 0
                && (!query.getMaxTimestamp() || found.get(0).getMaxTimestampMs() == range.getMaxTimestampMs())) {
            return CompletableFuture.completedFuture(withObjects(response, found));
        }
        FindObjects rest = query.toBuilder()
                .setOffset(range.getNextOffset())
                .setMaxObjects(missing)
                .build();
        return find(request.getId(), rest).thenApply(later -> {
            // A trim between the two requests would leave a gap.
            Stream<RemoteObject> earlier = found.stream()
                    .filter(object ->
                            object.getNextOffset() > later.getSummary().getStartOffset());
            List<RemoteObject> both =
                    Stream.concat(earlier, later.getObjectsList().stream()).toList();
            return withObjects(later, ObjectSearch.inPage(request.getId(), both, query));
        });
    }

    private static ManifestResponse withObjects(ManifestResponse response, List<RemoteObject> objects) {
        return ManifestResponse.newBuilder()
                .setSummary(response.getSummary())
                .addAllObjects(objects)
                .build();
    }
}
