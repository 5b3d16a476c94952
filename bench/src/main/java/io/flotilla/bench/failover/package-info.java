/** Faults of a node, and the pauses that they cause for writers. */
@NullMarked
package io.flotilla.bench.failover;

import org.jspecify.annotations.NullMarked;
