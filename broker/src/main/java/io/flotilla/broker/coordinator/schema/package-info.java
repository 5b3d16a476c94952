/** Runs the schema registry's state machine on the coordinator runtime. */
@NullMarked
package io.flotilla.broker.coordinator.schema;

import org.jspecify.annotations.NullMarked;
