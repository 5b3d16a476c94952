/**
 * The messages between a follower and its leader, and the interfaces that carry them. Must not know the roles or any
 * wire format.
 */
@NullMarked
package io.flotilla.broker.replication.partition.replication;

import org.jspecify.annotations.NullMarked;
