package io.flotilla.client;

import java.util.Comparator;

/**
 * A topic, broker or group whose configs can be described or altered.
 *
 * @param name the topic name, broker id or group id; for brokers, empty means the cluster-wide default
 */
public record ConfigResource(Type type, String name) implements Comparable<ConfigResource> {
    private static final Comparator<ConfigResource> ORDER =
            Comparator.comparing(ConfigResource::type).thenComparing(ConfigResource::name);

    /** The resource type. */
    public enum Type {
        TOPIC,
        BROKER,
        GROUP,
        /** The log levels of one broker, until it restarts. */
        BROKER_LOGGER
    }

    public static ConfigResource topic(String name) {
        return new ConfigResource(Type.TOPIC, name);
    }

    public static ConfigResource group(String groupId) {
        return new ConfigResource(Type.GROUP, groupId);
    }

    public static ConfigResource broker(int id) {
        return new ConfigResource(Type.BROKER, Integer.toString(id));
    }

    public static ConfigResource brokerLogger(int id) {
        return new ConfigResource(Type.BROKER_LOGGER, Integer.toString(id));
    }

    /** Returns the resource for cluster-wide broker defaults. */
    public static ConfigResource allBrokers() {
        return new ConfigResource(Type.BROKER, "");
    }

    @Override
    public int compareTo(ConfigResource other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return switch (type) {
            case TOPIC -> "topic " + name;
            case BROKER -> name.isEmpty() ? "all brokers" : "broker " + name;
            case BROKER_LOGGER -> "the loggers of broker " + name;
            case GROUP -> "group " + name;
        };
    }
}
