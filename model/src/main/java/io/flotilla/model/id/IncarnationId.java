package io.flotilla.model.id;

import java.util.UUID;

/** Identifies one broker process; every start gets a new one. */
public record IncarnationId(UUID value) implements Comparable<IncarnationId> {
    /** The id in 16 bytes, most significant first. */
    public byte[] bytes() {
        return UuidBytes.of(value);
    }

    /** The inverse of {@link #bytes()}; throws IllegalArgumentException unless there are exactly 16 bytes. */
    public static IncarnationId of(byte[] bytes) {
        return new IncarnationId(UuidBytes.uuid(bytes));
    }

    @Override
    public int compareTo(IncarnationId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value.toString();
    }
}
