/** Converts record batches between Kafka's format and the stored one. Knows nothing of requests. */
@NullMarked
package io.flotilla.kafka.record;

import org.jspecify.annotations.NullMarked;
