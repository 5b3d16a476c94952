/** The gRPC adapters for produce, fetch and offsets: framing and flow control. Must not look up or call partitions. */
@NullMarked
package io.flotilla.broker.request.rpc.data;

import org.jspecify.annotations.NullMarked;
