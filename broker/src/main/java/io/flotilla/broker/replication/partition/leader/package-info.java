/**
 * The leader role: appends, delayed requests, follower fetches and ISR proposals. Must not know the follower role or
 * how roles change.
 */
@NullMarked
package io.flotilla.broker.replication.partition.leader;

import org.jspecify.annotations.NullMarked;
