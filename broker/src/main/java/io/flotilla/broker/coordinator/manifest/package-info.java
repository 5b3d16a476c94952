/** Hosts the manifests of tiered partitions, and deletes unused objects. Must not know an object's format. */
@NullMarked
package io.flotilla.broker.coordinator.manifest;

import org.jspecify.annotations.NullMarked;
