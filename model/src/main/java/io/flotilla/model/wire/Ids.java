package io.flotilla.model.wire;

import com.google.protobuf.ByteString;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;

/** Converts ids to and from their 16-byte wire form. Any other length throws IllegalArgumentException. */
public final class Ids {
    private Ids() {}

    public static ByteString bytes(TopicId id) {
        return ByteString.copyFrom(id.bytes());
    }

    public static ByteString bytes(IncarnationId id) {
        return ByteString.copyFrom(id.bytes());
    }

    public static ByteString bytes(DirectoryId id) {
        return ByteString.copyFrom(id.bytes());
    }

    public static TopicId topic(ByteString bytes) {
        return TopicId.of(bytes.toByteArray());
    }

    public static IncarnationId incarnation(ByteString bytes) {
        return IncarnationId.of(bytes.toByteArray());
    }

    public static DirectoryId directory(ByteString bytes) {
        return DirectoryId.of(bytes.toByteArray());
    }
}
