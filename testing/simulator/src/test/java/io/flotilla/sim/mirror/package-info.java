/**
 * Runs the brokers' fetchers against the model source. The copying of metadata and the checks of a promotion block
 * threads, so they are left out. Besides {@link MirrorPrefix}, {@code MirrorCatchesUp} requires that after the faults
 * each partition reaches the source's offsets, unless lost records have stopped it.
 */
@NullMarked
package io.flotilla.sim.mirror;

import org.jspecify.annotations.NullMarked;
