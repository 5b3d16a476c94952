package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.broker.membership.metadata.MetadataListener;

/** A feature's service on a {@link CoordinatorRuntime}, as the broker that hosts it sees it. */
public interface Coordinator extends MetadataListener {
    CoordinatorRuntime<?> runtime();

    @Override
    default void onChange(MetadataChange change) {
        runtime().onChange(change);
    }
}
