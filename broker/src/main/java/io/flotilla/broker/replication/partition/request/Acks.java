package io.flotilla.broker.replication.partition.request;

/** When an append is acknowledged. */
public enum Acks {
    /** Never. */
    NONE,
    /** When the leader has stored it at the topic's durability; as ALL while it may have been replaced (R22). */
    LEADER,
    /** When the high watermark has passed it: every in-sync replica holds it at the topic's durability. */
    ALL
}
