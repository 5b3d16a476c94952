/** Runs the key-value store on the coordinator runtime. */
@NullMarked
package io.flotilla.broker.coordinator.kv;

import org.jspecify.annotations.NullMarked;
