package io.flotilla.model.security;

/** A topic, a group or the cluster, as ACLs name it. */
public record Resource(Type type, String name) {
    public static final Resource CLUSTER = new Resource(Type.CLUSTER, "kafka-cluster");

    /** The kinds of resources. */
    public enum Type {
        TOPIC,
        GROUP,
        CLUSTER,
        /** Kafka's tools create ACLs for it; no request checks them. */
        TRANSACTIONAL_ID
    }

    public static Resource topic(String name) {
        return new Resource(Type.TOPIC, name);
    }

    public static Resource group(String name) {
        return new Resource(Type.GROUP, name);
    }
}
