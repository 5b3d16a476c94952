package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.proto.internal.v1.PollChanges;

/** One key, or all keys that start with it. */
public record KeyRange(String key, boolean prefix) {
    public static KeyRange of(PollChanges poll) {
        return new KeyRange(poll.getKey(), poll.getPrefix());
    }

    boolean contains(String other) {
        return prefix ? other.startsWith(key) : other.equals(key);
    }
}
