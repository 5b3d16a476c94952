/**
 * The requests, results and notifications of the group state machine, as immutable values that every protocol shares.
 * Must not know group state, stored records or wire formats.
 */
@NullMarked
package io.flotilla.broker.coordinator.group.core.request;

import org.jspecify.annotations.NullMarked;
