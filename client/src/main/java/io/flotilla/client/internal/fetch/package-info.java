/**
 * The consumer's fetch state machine: prefetching, leader changes and position validation. Driven by one loop, with the
 * time as an argument; only {@code FetchBuffer} is shared with the application thread. Must not depend on gRPC.
 */
@NullMarked
package io.flotilla.client.internal.fetch;

import org.jspecify.annotations.NullMarked;
