/** The state machine of the key-value store. Pure: no I/O, threads or clocks. */
@NullMarked
package io.flotilla.broker.coordinator.kv.core;

import org.jspecify.annotations.NullMarked;
