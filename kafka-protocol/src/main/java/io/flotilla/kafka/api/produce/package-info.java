/** Handles Produce. Knows no other handler, and must not use Netty. */
@NullMarked
package io.flotilla.kafka.api.produce;

import org.jspecify.annotations.NullMarked;
