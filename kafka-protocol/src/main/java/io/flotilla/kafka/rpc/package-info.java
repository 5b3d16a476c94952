/** Kafka connections on Netty: framing, response order and the memory budget. */
@NullMarked
package io.flotilla.kafka.rpc;

import org.jspecify.annotations.NullMarked;
