package io.flotilla.quorum.raft.storage;

import java.io.IOException;

/** This node must not join the quorum with its current storage; the message says why and what to do. */
public final class StorageRefusedException extends IOException {

    private static final long serialVersionUID = 1L;

    StorageRefusedException(String message) {
        super(message);
    }
}
