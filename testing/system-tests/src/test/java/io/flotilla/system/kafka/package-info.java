/** Kafka's clients, tools and wire protocol against node processes. */
@NullMarked
package io.flotilla.system.kafka;

import org.jspecify.annotations.NullMarked;
