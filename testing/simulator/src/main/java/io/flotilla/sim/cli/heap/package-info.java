/** Measures the heap of state machines at sizes that no test can reach. Must not know the simulated world. */
@NullMarked
package io.flotilla.sim.cli.heap;

import org.jspecify.annotations.NullMarked;
