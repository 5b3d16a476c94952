package io.flotilla.model.security;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts quota keys to and from Kafka's entities, which map an entity type to a name, or to null for the default. */
public final class QuotaEntities {
    public static final String USER = "user";
    public static final String CLIENT_ID = "client-id";
    public static final String IP = "ip";
    public static final List<String> TYPES = List.of(USER, CLIENT_ID, IP);

    private QuotaEntities() {}

    /** Throws IllegalArgumentException if the entity is invalid, or cannot have this type of quota. */
    public static QuotaKey key(Map<String, @Nullable String> entity, QuotaKey.Type type) {
        entity.forEach((entityType, name) -> {
            if (!TYPES.contains(entityType)) {
                throw new IllegalArgumentException("the entity type of a quota must be one of " + TYPES);
            }
            if (name != null) {
                Names.check("the " + entityType, name, 1, QuotaKey.NAME_CHARS_MAX);
            }
        });
        return new QuotaKey(name(entity, USER), name(entity, CLIENT_ID), name(entity, IP), type).validated();
    }

    private static String name(Map<String, @Nullable String> entity, String type) {
        String name = entity.getOrDefault(type, "");
        return name == null ? QuotaKey.DEFAULT : QuotaKey.named(name);
    }

    public static Map<String, @Nullable String> entity(QuotaKey key) {
        Map<String, @Nullable String> entity = new TreeMap<>();
        put(entity, USER, key.user());
        put(entity, CLIENT_ID, key.clientId());
        put(entity, IP, key.ip());
        return entity;
    }

    private static void put(Map<String, @Nullable String> entity, String type, String name) {
        switch (name) {
            case "" -> {}
            case QuotaKey.DEFAULT -> entity.put(type, null);
            case QuotaKey.NAMED_DEFAULT -> entity.put(type, QuotaKey.DEFAULT);
            default -> entity.put(type, name);
        }
    }
}
