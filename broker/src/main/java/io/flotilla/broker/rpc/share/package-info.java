/** The gRPC adapters of share groups. No protocol decisions. */
@NullMarked
package io.flotilla.broker.rpc.share;

import org.jspecify.annotations.NullMarked;
