/** The state machine of the manifests. Pure: must not know the runtime or the object store. */
@NullMarked
package io.flotilla.broker.coordinator.manifest.core;

import org.jspecify.annotations.NullMarked;
