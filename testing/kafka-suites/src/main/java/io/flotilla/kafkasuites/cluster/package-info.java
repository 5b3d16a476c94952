/** Flotilla nodes in the worker's JVM. It must not know Kafka's tests. */
@NullMarked
package io.flotilla.kafkasuites.cluster;

import org.jspecify.annotations.NullMarked;
