/**
 * Runs the state machine of {@code core} on the coordinator runtime, and sends its markers. Must not know gRPC, threads
 * or files.
 */
@NullMarked
package io.flotilla.broker.coordinator.transaction;

import org.jspecify.annotations.NullMarked;
