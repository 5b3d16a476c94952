/** The simulated object store. Must not know nodes, or what objects hold. */
@NullMarked
package io.flotilla.sim.bucket;

import org.jspecify.annotations.NullMarked;
