/**
 * Runs a mirror of the model source: its fetchers, its copying of offsets, and its promotion. The invariants are
 * {@link MirrorPrefix}, {@link MirrorOffsets} and {@link PromotionVerified}. After the faults, {@code MirrorCatchesUp}
 * requires that each partition reaches the source's offsets, unless lost records have stopped it, and
 * {@code MirrorPromotes} that the promotion succeeds, without force if every partition is available.
 */
@NullMarked
package io.flotilla.sim.mirror;

import org.jspecify.annotations.NullMarked;
