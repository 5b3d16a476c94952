package io.flotilla.bench.drive;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.client.internal.rpc.TransportWiring;
import io.flotilla.model.id.Endpoint;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Calls etcd's gRPC API on the channels of Flotilla's client. Its few messages are built by field number. */
final class GrpcEtcdSession implements KvSession {
    private static final int LEASE_SECONDS = 3_600;
    private static final MethodDescriptor.Marshaller<UnknownFieldSet> FIELDS = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(UnknownFieldSet message) {
            return new ByteArrayInputStream(message.toByteArray());
        }

        @Override
        public UnknownFieldSet parse(InputStream stream) {
            try {
                return UnknownFieldSet.parseFrom(stream);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private static final MethodDescriptor<UnknownFieldSet, UnknownFieldSet> PUT = method("etcdserverpb.KV/Put");

    private final Channel channel;
    private final long lease;

    GrpcEtcdSession(String endpoint) {
        this.channel = new TransportWiring("", Optional.empty()).channels().to(Endpoint.parse(endpoint));
        this.lease = call(method("etcdserverpb.Lease/LeaseGrant"), number(LEASE_SECONDS))
                .getField(2)
                .getVarintList()
                .get(0);
    }

    @Override
    public void put(int key, byte[] value) {
        call(PUT, bytes(ByteString.copyFromUtf8("/k" + key)), bytes(ByteString.copyFrom(value)));
    }

    @Override
    public AutoCloseable lock() {
        ByteString key = call(method("v3lockpb.Lock/Lock"), bytes(ByteString.copyFromUtf8(LOCK)), number(lease))
                .getField(2)
                .getLengthDelimitedList()
                .get(0);
        return () -> call(method("v3lockpb.Lock/Unlock"), bytes(key));
    }

    /** @param fields numbered from 1 */
    private UnknownFieldSet call(
            MethodDescriptor<UnknownFieldSet, UnknownFieldSet> method, UnknownFieldSet.Field... fields) {
        UnknownFieldSet.Builder request = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i++) {
            request.addField(i + 1, fields[i]);
        }
        return ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request.build());
    }

    private static MethodDescriptor<UnknownFieldSet, UnknownFieldSet> method(String name) {
        return MethodDescriptor.newBuilder(FIELDS, FIELDS)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }

    private static UnknownFieldSet.Field bytes(ByteString value) {
        return UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build();
    }

    private static UnknownFieldSet.Field number(long value) {
        return UnknownFieldSet.Field.newBuilder().addVarint(value).build();
    }
}
