/**
 * Implements the client's transports over gRPC, and converts to and from generated messages. Must not contain protocol
 * decisions.
 */
@NullMarked
package io.flotilla.client.internal.rpc;

import org.jspecify.annotations.NullMarked;
