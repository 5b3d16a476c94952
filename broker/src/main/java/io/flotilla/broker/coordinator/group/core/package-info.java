/**
 * The consumer group state machine: members, assignments and committed offsets of one offsets partition. It turns an
 * input and the time into records, and only records change its persistent state. Must not know threads, clocks, logs,
 * files or streams: the runtime appends the records and sends responses once they are committed.
 */
@NullMarked
package io.flotilla.broker.coordinator.group.core;

import org.jspecify.annotations.NullMarked;
