/** The schema registry's subjects and ids, as a pure state machine. It parses no schema. */
@NullMarked
package io.flotilla.broker.coordinator.schema.core;

import org.jspecify.annotations.NullMarked;
