/**
 * A node's gRPC and Kafka listeners, with their event loops and connection limits. Knows no role: the services are
 * passed in.
 */
@NullMarked
package io.flotilla.server.network;

import org.jspecify.annotations.NullMarked;
