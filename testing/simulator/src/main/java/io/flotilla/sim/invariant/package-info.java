/**
 * The invariants of docs/design/replication.md. They read a cluster only through the views of {@code sim.check}, and
 * know nothing of how it is simulated.
 */
@NullMarked
package io.flotilla.sim.invariant;

import org.jspecify.annotations.NullMarked;
