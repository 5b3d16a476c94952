/**
 * Connections between voters, on Ratis's shaded gRPC and Netty: TLS, connection limits, name resolution and reconnects.
 * Knows nothing of the log or elections.
 */
@NullMarked
package io.flotilla.quorum.raft.network;

import org.jspecify.annotations.NullMarked;
