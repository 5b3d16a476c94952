package io.flotilla.broker.storage.segment;

/**
 * The bounds of a segment, as used by retention and compaction.
 *
 * @param newestMs the largest timestamp, capped at the latest append time, which also replaces a missing one
 */
public record SegmentExtent(long baseOffset, long nextOffset, long sizeBytes, long newestMs) {}
