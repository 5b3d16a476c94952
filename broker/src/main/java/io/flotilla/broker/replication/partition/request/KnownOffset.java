package io.flotilla.broker.replication.partition.request;

/** A lookup that is already resolved, so any thread may run it. */
public record KnownOffset(OffsetSearchResult result) implements OffsetSearch {
    @Override
    public OffsetSearchResult run() {
        return result;
    }
}
