/** Tests of the invariants of share groups. */
@NullMarked
package io.flotilla.sim.queue;

import org.jspecify.annotations.NullMarked;
