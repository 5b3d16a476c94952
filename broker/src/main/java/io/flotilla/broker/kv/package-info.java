/** The state machine of the key-value store. Pure: no I/O, threads or clocks. */
@NullMarked
package io.flotilla.broker.kv;

import org.jspecify.annotations.NullMarked;
