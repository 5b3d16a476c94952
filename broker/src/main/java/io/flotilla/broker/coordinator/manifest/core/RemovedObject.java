package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteObject;

/**
 * An object that has left its manifest, and awaits deletion.
 *
 * @param checkpoint the newest one that may name it
 */
public record RemovedObject(ManifestId id, RemoteObject object, long checkpoint) {}
