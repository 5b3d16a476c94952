/** The gRPC adapters of share groups. No protocol decisions. */
@NullMarked
package io.flotilla.broker.request.rpc.share;

import org.jspecify.annotations.NullMarked;
