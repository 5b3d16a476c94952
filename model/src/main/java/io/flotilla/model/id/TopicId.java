package io.flotilla.model.id;

import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A topic's unique id; a topic that is recreated under the same name gets a new one. */
public record TopicId(UUID value) implements Comparable<TopicId> {
    /** The id in 16 bytes, most significant first. */
    public byte[] bytes() {
        return UuidBytes.of(value);
    }

    /** Writes the 16 bytes of {@link #bytes()} at the buffer's position. */
    public void writeTo(ByteBuffer buffer) {
        UuidBytes.write(value, buffer);
    }

    /** The inverse of {@link #bytes()}; throws IllegalArgumentException unless there are exactly 16 bytes. */
    public static TopicId of(byte[] bytes) {
        return new TopicId(UuidBytes.uuid(bytes));
    }

    @Override
    public boolean equals(@Nullable Object other) { // handwritten for speed, as in PartitionId
        return other instanceof TopicId that && value.equals(that.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public int compareTo(TopicId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value.toString();
    }
}
