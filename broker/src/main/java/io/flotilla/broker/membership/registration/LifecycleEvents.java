package io.flotilla.broker.membership.registration;

import io.flotilla.model.error.FlotillaError;

/** Callbacks of {@link BrokerLifecycle}, called on its loop. */
@FunctionalInterface
public interface LifecycleEvents {
    /** The controller rejected this broker permanently, or registered another incarnation. The process must stop. */
    void onFatal(FlotillaError reason);
}
