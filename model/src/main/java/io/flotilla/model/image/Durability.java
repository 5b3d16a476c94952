package io.flotilla.model.image;

import java.util.Locale;
import java.util.Optional;

/** Which failures an acknowledged record survives. */
public enum Durability {
    /** Fsynced on every in-sync replica: survives a simultaneous power loss of all nodes. */
    SYNCED,
    /** In memory on every in-sync replica: survives the simultaneous loss of min.insync.replicas - 1 of them. */
    REPLICATED;

    /** The value of the config {@code durability}. */
    public String configValue() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<Durability> ofConfigValue(String value) {
        for (Durability durability : values()) {
            if (durability.configValue().equals(value)) {
                return Optional.of(durability);
            }
        }
        return Optional.empty();
    }
}
