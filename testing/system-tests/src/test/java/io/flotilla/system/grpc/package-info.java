/** The low-level gRPC API with invalid requests, batches from other libraries, and overload. */
@NullMarked
package io.flotilla.system.grpc;

import org.jspecify.annotations.NullMarked;
