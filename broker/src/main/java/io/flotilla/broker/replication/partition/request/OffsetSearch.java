package io.flotilla.broker.replication.partition.request;

/** An offset lookup that is ready to run. It may read the disk, so it must run off the loop. */
@FunctionalInterface
public interface OffsetSearch {
    /** Throws the same exceptions as {@link io.flotilla.broker.storage.segment.LogView}. */
    OffsetSearchResult run();
}
