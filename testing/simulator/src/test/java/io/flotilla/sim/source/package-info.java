/** A model of the Kafka cluster that a mirror copies. */
@NullMarked
package io.flotilla.sim.source;

import org.jspecify.annotations.NullMarked;
