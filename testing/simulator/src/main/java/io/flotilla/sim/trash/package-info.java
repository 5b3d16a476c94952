/**
 * An operator who deletes topics, tightens retention and purges the trash, and the checker of what the trash then
 * holds. The checker knows the trash only from TrashService and from the files on the simulated disks.
 *
 * <ul>
 *   <li>{@code TrashKept}: every replica keeps the committed records of a deleted topic, and some replica those that a
 *       tightened retention removed, until they expire or are purged, unless a disk was short of space or faulty.
 *   <li>{@code TrashMatchesLog}: a batch in the committed range of an entry is the one that was committed there.
 *   <li>{@code PurgeErases}: once a broker has confirmed a purge, none of its files has the records, even after a
 *       crash.
 *   <li>{@code MistakesOutlastPurges}: a directory evicts no deleted topic while it keeps records of routine deletions.
 *   <li>{@code TrashBounded}: entries expire, no file outlasts its entry, and routine deletions soon add no files.
 * </ul>
 */
@NullMarked
package io.flotilla.sim.trash;

import org.jspecify.annotations.NullMarked;
