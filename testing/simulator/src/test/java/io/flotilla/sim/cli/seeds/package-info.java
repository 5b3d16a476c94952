/** Tests of how seeds are drawn and counted. */
@NullMarked
package io.flotilla.sim.cli.seeds;

import org.jspecify.annotations.NullMarked;
