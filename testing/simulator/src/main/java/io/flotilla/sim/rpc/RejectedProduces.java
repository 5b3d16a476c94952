package io.flotilla.sim.rpc;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.sim.world.World;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Random;

/**
 * Makes a leader reject single produce requests of the gateway, as it does until it learns of its leader epoch. Other
 * faults last too long to fail a request but not the one that is pipelined behind it.
 */
public final class RejectedProduces {
    private static final int REQUESTS_ONE_IN = 10;

    private RejectedProduces() {}

    /** Returns the service unchanged for two thirds of the seeds. */
    public static ServerServiceDefinition intercept(World world, int nodeId, ServerServiceDefinition service) {
        ServerMethodDefinition<?, ?> produce =
                service.getMethod(LogServiceGrpc.getProduceMethod().getFullMethodName());
        if (produce == null || world.random("rejected produces").nextInt(3) != 0) {
            return service;
        }
        Random random = world.random("rejected produces of " + nodeId + " from " + world.nowNanos());
        var result =
                ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
        service.getMethods().stream().filter(method -> !method.equals(produce)).forEach(result::addMethod);
        return result.addMethod(intercept(produce, random)).build();
    }

    private static <Q, R> ServerMethodDefinition<Q, R> intercept(ServerMethodDefinition<Q, R> method, Random random) {
        MethodDescriptor<Q, R> original = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                original.toBuilder()
                        .setRequestMarshaller(new FutureEpoch<>(original.getRequestMarshaller(), random))
                        .build(),
                method.getServerCallHandler());
    }

    private record FutureEpoch<Q>(Marshaller<Q> delegate, Random random) implements Marshaller<Q> {
        /** Appended to a request, it overrides the leader epoch. */
        private static final ByteString SUFFIX = ProduceRequest.newBuilder()
                .setLeaderEpoch(Integer.MAX_VALUE)
                .build()
                .toByteString();

        @Override
        public InputStream stream(Q request) {
            return delegate.stream(request);
        }

        @Override
        public Q parse(InputStream stream) {
            try {
                ByteString bytes = ByteString.readFrom(stream);
                boolean rejected = ProduceRequest.parseFrom(bytes).hasSparse() && random.nextInt(REQUESTS_ONE_IN) == 0;
                byte[] request = (rejected ? bytes.concat(SUFFIX) : bytes).toByteArray();
                return new Payload(request, request.length).read(delegate);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
