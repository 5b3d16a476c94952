package io.flotilla.broker.replication.partition.request;

/** A snapshot of a leader's log start and end offsets, including uncommitted records. */
public record LogBounds(long logStart, long logEnd) {}
