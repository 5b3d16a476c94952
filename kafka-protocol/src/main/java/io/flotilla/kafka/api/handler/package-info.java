/** What the handlers of all Kafka APIs share. Knows no specific handler, and must not use Netty. */
@NullMarked
package io.flotilla.kafka.api.handler;

import org.jspecify.annotations.NullMarked;
