/**
 * The producer's state machine: per-partition batching, sequence numbers and ordered retries. Driven by one loop, with
 * the time as an argument; only {@code Inbox} is shared with application threads. Must not depend on gRPC.
 */
@NullMarked
package io.flotilla.client.internal.batch;

import org.jspecify.annotations.NullMarked;
