/**
 * A broker's calls to the active controller: registration, heartbeats, ISR proposals, producer ids and controlled
 * shutdown. Must not know logs or make decisions about partitions. Only the Grpc classes may use gRPC.
 */
@NullMarked
package io.flotilla.broker.membership.registration;

import org.jspecify.annotations.NullMarked;
