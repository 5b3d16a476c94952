/** Runs the simulator over many seeds: the command, its worker threads and its report. */
@NullMarked
package io.flotilla.sim.cli.seeds;

import org.jspecify.annotations.NullMarked;
