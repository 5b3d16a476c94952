/**
 * What the invariant checks read: read-only views of a simulated cluster, and the history of a run. Knows nothing of
 * how the cluster is simulated.
 */
@NullMarked
package io.flotilla.sim.check;

import org.jspecify.annotations.NullMarked;
