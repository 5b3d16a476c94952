/**
 * The server-side assignors. Each is a deterministic function from members and topics to a target assignment. Must not
 * know epochs, sessions, records, streams or reconciliation.
 */
@NullMarked
package io.flotilla.broker.coordinator.group.core.assignor;

import org.jspecify.annotations.NullMarked;
