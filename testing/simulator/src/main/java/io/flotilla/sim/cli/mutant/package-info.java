/**
 * Known bugs, kept as patches outside the product, and the command that checks that a test or the simulator catches
 * them. Depends on the simulator only to run a seed.
 */
@NullMarked
package io.flotilla.sim.cli.mutant;

import org.jspecify.annotations.NullMarked;
