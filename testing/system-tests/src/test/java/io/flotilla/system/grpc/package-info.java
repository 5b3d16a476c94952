/** The low-level gRPC API with invalid requests, foreign batches and overload. */
@NullMarked
package io.flotilla.system.grpc;

import org.jspecify.annotations.NullMarked;
