/**
 * The follower role: fetching from the leader, truncating and appending. Must not know the leader role or how roles
 * change.
 */
@NullMarked
package io.flotilla.broker.replication.partition.follower;

import org.jspecify.annotations.NullMarked;
