package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the members of a valid JSON object begin, at every depth, so that a filter reads only those that it names. It
 * also remembers the first few short fields that were read, since filters tend to name the same ones. Both follow from
 * the JSON alone, and each takes at most as much heap as that has bytes. Thread-safe without synchronization: a race
 * can only forget a field.
 */
public final class JsonIndex {
    /** Fits no JSON, so a filter reads all of it. */
    private static final JsonIndex NONE = new JsonIndex(-1, new long[0]);

    private static final int OVERHEAD_BYTES = 48;

    private static final int KNOWN_MAX = 8;
    private static final int KNOWN_TEXT_BYTES_MAX = 36;

    /** An estimate of a known field's heap. */
    private static final int KNOWN_BYTES = 200;

    private final int jsonBytes;

    /** In the JSON's order: the position in the upper half, then 16 bits of depth, and 16 of the name's hash. */
    private final long[] members;

    private @Nullable Known known;

    /** @param count of the fields in this list */
    record Known(
            List<String> path,
            @Nullable FieldValue value,
            @Nullable Known next,
            int count) {}

    private JsonIndex(int jsonBytes, long[] members) {
        this.jsonBytes = jsonBytes;
        this.members = members;
    }

    /** The result has no effect if the JSON is no valid object, or has too many members for its size. */
    public static JsonIndex of(ByteBuffer json) {
        var builder = new Builder((json.remaining() - OVERHEAD_BYTES) / Long.BYTES);
        return json.remaining() > OVERHEAD_BYTES && JsonFields.startsAsObject(json) && JsonFields.index(json, builder)
                ? new JsonIndex(json.remaining(), Arrays.copyOf(builder.members, builder.size))
                : NONE;
    }

    boolean fits(ByteBuffer json) {
        return jsonBytes == json.remaining();
    }

    /** Null unless the field was remembered. */
    @Nullable
    Known known(List<String> path) {
        Known field = known;
        while (field != null && !field.path().equals(path)) {
            field = field.next();
        }
        return field;
    }

    /** Does nothing if there is no room. */
    void remember(List<String> path, @Nullable FieldValue value) {
        Known others = known;
        int count = others == null ? 1 : others.count() + 1;
        if (count <= Math.min(KNOWN_MAX, jsonBytes / KNOWN_BYTES)
                && (value == null || value.text.capacity() <= KNOWN_TEXT_BYTES_MAX)) {
            known = new Known(path, value, others, count);
        }
    }

    int size() {
        return members.length;
    }

    /** Of the quote that opens the member's name, counted from the JSON's first byte. */
    int position(int member) {
        return (int) (members[member] >>> Integer.SIZE);
    }

    /** 1 for a member of the outermost object. */
    int depth(int member) {
        return (int) members[member] >>> Short.SIZE;
    }

    short nameHash(int member) {
        return (short) members[member];
    }

    /** @param name UTF-8, without escapes */
    static short hash(ByteBuffer name) {
        return (short) name.hashCode();
    }

    static final class Builder {
        private final int sizeMax;
        private long[] members = new long[32];
        private int size;

        private Builder(int sizeMax) {
            this.sizeMax = sizeMax;
        }

        /** False if the index is full. */
        boolean add(int position, int depth, ByteBuffer name) {
            if (size == members.length) {
                members = Arrays.copyOf(members, 2 * size);
            }
            members[size++] =
                    (long) position << Integer.SIZE | (long) depth << Short.SIZE | Short.toUnsignedLong(hash(name));
            return size <= sizeMax;
        }
    }
}
