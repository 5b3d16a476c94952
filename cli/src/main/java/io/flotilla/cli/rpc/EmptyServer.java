package io.flotilla.cli.rpc;

import com.google.protobuf.Empty;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** A gRPC server on a free loopback port, which answers every call with an empty message. Its creator closes it. */
public final class EmptyServer implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private final Server server;

    public EmptyServer() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(HOST, 0))
                .fallbackHandlerRegistry(new EveryMethod())
                .build()
                .start();
    }

    public String endpoint() {
        return HOST + ":" + server.getPort();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private static final class EveryMethod extends HandlerRegistry {
        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
            var marshaller = ProtoUtils.marshaller(Empty.getDefaultInstance());
            var method = MethodDescriptor.newBuilder(marshaller, marshaller)
                    .setFullMethodName(name)
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .build();
            return ServerMethodDefinition.create(method, ServerCalls.asyncUnaryCall((request, response) -> {
                response.onNext(Empty.getDefaultInstance());
                response.onCompleted();
            }));
        }
    }
}
