/**
 * Bounds the memory and connections that clients can take from a broker. Works below the services, on HTTP/2 streams
 * and serialized messages, and must not know any service or partition. It knows the log only as slices to send.
 */
@NullMarked
package io.flotilla.broker.request.network;

import org.jspecify.annotations.NullMarked;
