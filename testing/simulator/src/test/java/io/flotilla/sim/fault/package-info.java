/** Tests of the loss budget. */
@NullMarked
package io.flotilla.sim.fault;

import org.jspecify.annotations.NullMarked;
