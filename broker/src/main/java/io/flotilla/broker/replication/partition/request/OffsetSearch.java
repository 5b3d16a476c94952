package io.flotilla.broker.replication.partition.request;

import java.util.concurrent.CompletableFuture;

/** An offset lookup that is ready to run. It may read the disk, so it must run off the loop. */
@FunctionalInterface
public interface OffsetSearch {
    /** Throws the same exceptions as {@link io.flotilla.broker.storage.segment.LogView}. */
    OffsetSearchResult run();

    /** Extends the result of {@link #run} to remote storage. Never blocks; fails with a FlotillaException. */
    default CompletableFuture<OffsetSearchResult> withRemote(OffsetSearchResult local) {
        return CompletableFuture.completedFuture(local);
    }
}
