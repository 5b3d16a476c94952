/** Rewrites Kafka's classes before a run. It must not load them. */
@NullMarked
package io.flotilla.kafkasuites.patch;

import org.jspecify.annotations.NullMarked;
