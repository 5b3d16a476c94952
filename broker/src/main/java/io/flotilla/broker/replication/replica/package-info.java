/**
 * Applies metadata changes to this broker's replicas and manages their logs across log directories. Must not know gRPC
 * or how the controller decides.
 */
@NullMarked
package io.flotilla.broker.replication.replica;

import org.jspecify.annotations.NullMarked;
