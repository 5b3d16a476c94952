package io.flotilla.broker.replication.partition.request;

/** When an append is acknowledged. */
public enum Acks {
    /** Never. */
    NONE,
    /** When the leader has stored it at the topic's durability. */
    LEADER,
    /** When the high watermark has passed it: every in-sync replica holds it at the topic's durability. */
    ALL
}
