/** The gRPC adapters for administration and metadata. Must not validate or route requests. */
@NullMarked
package io.flotilla.broker.request.rpc.admin;

import org.jspecify.annotations.NullMarked;
