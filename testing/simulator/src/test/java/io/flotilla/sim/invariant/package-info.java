/** Tests each invariant on a fake cluster, with a state that violates it and the nearest one that does not. */
@NullMarked
package io.flotilla.sim.invariant;

import org.jspecify.annotations.NullMarked;
