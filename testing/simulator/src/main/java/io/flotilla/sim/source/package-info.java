/** A model of the Kafka cluster that a mirror copies. Knows nothing of the simulated nodes. */
@NullMarked
package io.flotilla.sim.source;

import org.jspecify.annotations.NullMarked;
