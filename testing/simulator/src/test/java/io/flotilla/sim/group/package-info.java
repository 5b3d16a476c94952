/** Tests of the group invariants. */
@NullMarked
package io.flotilla.sim.group;

import org.jspecify.annotations.NullMarked;
