/**
 * Kafka's classic group protocol as a pure state machine: members join, their leader computes the assignment, and the
 * coordinator passes it on as opaque bytes. Must not know offsets, records or the other group protocol.
 */
@NullMarked
package io.flotilla.broker.coordinator.group.core.classic;

import org.jspecify.annotations.NullMarked;
