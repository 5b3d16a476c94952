/** Runs nodes and a workload driver in containers on an isolated network. Depends on no scenario or checker. */
@NullMarked
package io.flotilla.chaos.cluster;

import org.jspecify.annotations.NullMarked;
