/** Tests of the quorum model. */
@NullMarked
package io.flotilla.sim.quorum;

import org.jspecify.annotations.NullMarked;
