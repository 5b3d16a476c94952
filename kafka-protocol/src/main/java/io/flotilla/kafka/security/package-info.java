/** Reads the security settings that have a syntax of their own, with Kafka's parsers. Knows no connections. */
@NullMarked
package io.flotilla.kafka.security;

import org.jspecify.annotations.NullMarked;
