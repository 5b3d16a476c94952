/**
 * A node, wired as in the server from the real components on simulated threads, disks and network, and its view for the
 * invariant checks. Contains no protocol logic.
 */
@NullMarked
package io.flotilla.sim.node;

import org.jspecify.annotations.NullMarked;
