/**
 * Consumer groups of the simulated cluster: members built on the real client's group core and fetcher, the groups'
 * committed state as decoded independently from the log, and the invariants over both.
 */
@NullMarked
package io.flotilla.sim.group;

import org.jspecify.annotations.NullMarked;
