/**
 * Runs the group state machines of {@code core} on the coordinator runtime, and holds the open streams and parked
 * requests of their members. Must not know gRPC, threads or files.
 */
@NullMarked
package io.flotilla.broker.coordinator.group;

import org.jspecify.annotations.NullMarked;
