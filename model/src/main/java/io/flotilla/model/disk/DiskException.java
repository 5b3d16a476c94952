package io.flotilla.model.disk;

import org.jspecify.annotations.Nullable;

/** A storage failure. It takes the log directory offline unless the caller handles it, as most do for a full disk. */
public final class DiskException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The failures that callers distinguish. */
    public enum Kind {
        NOT_FOUND,
        ALREADY_EXISTS,
        /** No space or no inode is left, or a quota is used up. */
        FULL,
        /** This or another process already holds the lock. */
        LOCKED,
        ACCESS_DENIED,
        /** The file was closed, or the disk lost its power since it was opened. */
        CLOSED,
        /** A sync failed: what it covered may be lost, even if a later sync succeeds. */
        SYNC_FAILED,
        /** Anything else that the operating system reports. */
        IO
    }

    private final Kind kind;

    public DiskException(Kind kind, String message) {
        this(kind, message, null);
    }

    public DiskException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** Whether the disk is merely out of space, so that a retry may succeed later. */
    public boolean isFull() {
        return kind == Kind.FULL;
    }
}
