/** Tests of the invariants of remote storage. */
@NullMarked
package io.flotilla.sim.remote;

import org.jspecify.annotations.NullMarked;
