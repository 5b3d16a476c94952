/** Runs that start at a released feature level and raise it, and their invariants. Must not know the workloads. */
@NullMarked
package io.flotilla.sim.upgrade;

import org.jspecify.annotations.NullMarked;
