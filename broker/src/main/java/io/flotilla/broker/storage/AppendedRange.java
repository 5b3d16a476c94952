package io.flotilla.broker.storage;

/** The first offset, last offset and size of an append. */
public record AppendedRange(long baseOffset, long lastOffset, int bytes) {
    public long nextOffset() {
        return lastOffset + 1;
    }
}
