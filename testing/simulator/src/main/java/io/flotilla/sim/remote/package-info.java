/**
 * The load and the invariants of tiering and backup (docs/design/remote-storage.md). They read the bucket and the
 * replicas' files, and must not know the brokers' manifests in memory.
 *
 * <p>The classes {@code LocalOrRemote}, {@code LostObjectsStayLocal}, {@code ObjectsMatchLog},
 * {@code CheckpointComplete} and {@code CheckpointAtomic} are invariants. The others are:
 *
 * <ul>
 *   <li>{@code NamedObjectsExist}: the bucket has every object that a manifest or a restorable checkpoint names.
 *   <li>{@code GarbageDeleted}: after the faults, every other object is deleted, and old checkpoints expire.
 *   <li>{@code UploadsResume}: after the faults, the committed records are uploaded, and a checkpoint is taken.
 *   <li>{@code RemoteRead}: a consumer from the earliest offset skips no record, and nor does an offset lookup.
 * </ul>
 */
@NullMarked
package io.flotilla.sim.remote;

import org.jspecify.annotations.NullMarked;
