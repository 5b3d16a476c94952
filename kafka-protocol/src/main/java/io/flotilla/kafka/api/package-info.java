/**
 * Dispatches Kafka requests to the handlers in the subpackages, which translate them into calls of the broker's request
 * layer. Must not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api;

import org.jspecify.annotations.NullMarked;
