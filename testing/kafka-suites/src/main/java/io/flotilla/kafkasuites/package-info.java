/** Finds Kafka's test cases, runs them in worker processes, and judges the results. See docs/design/kafka-suites.md. */
@NullMarked
package io.flotilla.kafkasuites;

import org.jspecify.annotations.NullMarked;
