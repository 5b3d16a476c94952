/** Tests of parsing logs from a simulated disk. */
@NullMarked
package io.flotilla.sim.node;

import org.jspecify.annotations.NullMarked;
