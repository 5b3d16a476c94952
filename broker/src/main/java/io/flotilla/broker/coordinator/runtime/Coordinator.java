package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;

/** A feature's service on a {@link CoordinatorRuntime}, as the broker that hosts it sees it. */
public interface Coordinator extends MetadataListener {
    CoordinatorRuntime<?> runtime();

    @Override
    default void onChange(MetadataChange change) {
        runtime().onChange(change);
    }
}
