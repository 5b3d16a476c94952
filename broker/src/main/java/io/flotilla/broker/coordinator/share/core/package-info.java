/** Share groups (KIP-932): the state machines of leaders and coordinators. Pure: no I/O, threads or clock. */
@NullMarked
package io.flotilla.broker.coordinator.share.core;

import org.jspecify.annotations.NullMarked;
