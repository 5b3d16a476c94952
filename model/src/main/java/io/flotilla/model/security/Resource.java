package io.flotilla.model.security;

/** A topic, a group, a transactional id, a key or the cluster, as ACLs name it. */
public record Resource(Type type, String name) {
    public static final Resource CLUSTER = new Resource(Type.CLUSTER, "kafka-cluster");

    /** The kinds of resources. */
    public enum Type {
        TOPIC,
        GROUP,
        CLUSTER,
        TRANSACTIONAL_ID,
        DELEGATION_TOKEN,
        USER,
        KEY;

        /** Whether it belongs to a feature that only Kafka has: its ACLs are stored, and no request checks them. */
        public boolean isKafkaOnly() {
            return this == DELEGATION_TOKEN || this == USER;
        }
    }

    public static Resource topic(String name) {
        return new Resource(Type.TOPIC, name);
    }

    /** The topic of a subject's name, less "-key" or "-value". The authorizer also knows subjects TOPIC-RECORD. */
    public static Resource subject(String name) {
        boolean suffixed = name.endsWith("-key") || name.endsWith("-value");
        return topic(suffixed ? name.substring(0, name.lastIndexOf('-')) : name);
    }

    public static Resource transactionalId(String id) {
        return new Resource(Type.TRANSACTIONAL_ID, id);
    }

    public static Resource key(String key) {
        return new Resource(Type.KEY, key);
    }

    public static Resource group(String name) {
        return new Resource(Type.GROUP, name);
    }
}
