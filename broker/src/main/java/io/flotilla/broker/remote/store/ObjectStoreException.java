package io.flotilla.broker.remote.store;

import io.flotilla.model.wire.StatusErrors;
import org.jspecify.annotations.Nullable;

/** A failed request to an {@link ObjectStore}. Its message names the object, and holds no credential. */
public final class ObjectStoreException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why it failed. */
    public enum Kind {
        /** The bucket has no such object. */
        NOT_FOUND,
        /** The object does not hold what was written. */
        CORRUPT,
        /** The store is unreachable or slow, has no such bucket, or refuses the request. */
        UNAVAILABLE
    }

    private final Kind kind;
    private final boolean denied;

    public ObjectStoreException(Kind kind, String message, @Nullable Throwable cause) {
        this(kind, false, message, cause);
    }

    private ObjectStoreException(Kind kind, boolean denied, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
        this.denied = denied;
    }

    /** Of the kind {@link Kind#UNAVAILABLE}. */
    public static ObjectStoreException denied(String message, @Nullable Throwable cause) {
        return new ObjectStoreException(Kind.UNAVAILABLE, true, message, cause);
    }

    /** Whether an object is missing or corrupt, so that no retry helps. Accepts the wrapped failure of a future. */
    public static boolean isLost(Throwable failure) {
        return StatusErrors.unwrap(failure) instanceof ObjectStoreException e && e.kind != Kind.UNAVAILABLE;
    }

    /** Whether the credentials, a directory's permissions or a read-only file system forbid the request. */
    public boolean isDenied() {
        return denied;
    }

    public Kind kind() {
        return kind;
    }
}
