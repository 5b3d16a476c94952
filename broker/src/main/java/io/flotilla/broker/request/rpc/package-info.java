/**
 * What the broker's gRPC adapters share: method binding, response queues and transport options. Client-facing adapters
 * do framing and flow control only; they must not know partitions, files or Raft.
 */
@NullMarked
package io.flotilla.broker.request.rpc;

import org.jspecify.annotations.NullMarked;
