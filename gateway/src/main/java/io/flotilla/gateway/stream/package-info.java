/** What Read, Consume, ReceiveStream and Watch share: a stream's loop, memory and sink. Must not know gRPC. */
@NullMarked
package io.flotilla.gateway.stream;

import org.jspecify.annotations.NullMarked;
