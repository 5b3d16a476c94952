/**
 * Streams committed metadata to brokers: a snapshot, then deltas from a bounded ring. Knows nothing of gRPC, Raft or
 * how commands are decided.
 */
@NullMarked
package io.flotilla.quorum.feed;

import org.jspecify.annotations.NullMarked;
