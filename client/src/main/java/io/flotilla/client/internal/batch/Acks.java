package io.flotilla.client.internal.batch;

/** When a batch counts as written. */
public enum Acks {
    /**
     * acks=0: once it is handed to the transport. The producer still asks the leader for a response, because gRPC
     * queues requests without a limit, does not report when they are written, and drops them when it is closed.
     */
    NONE,
    /** acks=1: once the leader has it. */
    LEADER,
    /** acks=all: once every in-sync replica has it. */
    ALL
}
