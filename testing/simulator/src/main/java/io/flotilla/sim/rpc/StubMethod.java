package io.flotilla.sim.rpc;

import io.grpc.MethodDescriptor;

/** A gRPC method, for clients that pass it on without knowing gRPC. */
public record StubMethod<Q, R>(MethodDescriptor<Q, R> descriptor) {}
