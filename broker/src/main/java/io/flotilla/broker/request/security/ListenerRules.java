package io.flotilla.broker.request.security;

import io.flotilla.model.image.BrokerConfigKey;

/** The values of the keys that derive a principal from a credential, on one listener. Thread-safe; never blocks. */
public interface ListenerRules {
    ListenerRules DEFAULTS = BrokerConfigKey::defaultValue;

    /** The value in force. */
    String current(BrokerConfigKey key);

    /** Whether the listener has its own value, which a change of the unprefixed key leaves in force. */
    default boolean isPrefixed(BrokerConfigKey key) {
        return false;
    }
}
