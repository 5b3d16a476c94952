/**
 * gRPC over the simulated network: implementations of grpc-java's channels and calls, so that the real services and
 * stubs run unchanged.
 */
@NullMarked
package io.flotilla.sim.rpc;

import org.jspecify.annotations.NullMarked;
