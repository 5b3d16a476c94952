package io.flotilla.client.internal.batch;

/** When a batch counts as written. */
public enum Acks {
    /** acks=0: once it is handed to the transport. The broker sends no response. */
    NONE,
    /** acks=1: once the leader has it. */
    LEADER,
    /** acks=all: once every in-sync replica has it. */
    ALL
}
