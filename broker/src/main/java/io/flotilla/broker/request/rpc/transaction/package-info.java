/** The gRPC adapters of {@code request.api.transaction}. Must not decide anything. */
@NullMarked
package io.flotilla.broker.request.rpc.transaction;

import org.jspecify.annotations.NullMarked;
