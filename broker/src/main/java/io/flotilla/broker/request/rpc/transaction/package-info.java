/** The gRPC adapters of {@code broker.api.transaction}. Must not decide anything. */
@NullMarked
package io.flotilla.broker.request.rpc.transaction;

import org.jspecify.annotations.NullMarked;
