package io.flotilla.server.network;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.rpc.ErrorDetailsProto;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.grpc.reflection.v1.ServerReflectionProto;
import java.util.Arrays;
import java.util.List;

/** Server reflection, which also describes the google.rpc details of errors so that grpcurl can print them. */
public final class GrpcReflection {
    private GrpcReflection() {}

    @SuppressWarnings("deprecation") // Python's reflection client and older tools know only v1alpha
    public static List<ServerServiceDefinition> definitions() {
        ServerServiceDefinition v1 = ProtoReflectionServiceV1.newInstance().bindService();
        var descriptor = ServiceDescriptor.newBuilder(v1.getServiceDescriptor().getName())
                .setSchemaDescriptor((ProtoFileDescriptorSupplier) GrpcReflection::imports);
        v1.getServiceDescriptor().getMethods().forEach(descriptor::addMethod);
        var extended = ServerServiceDefinition.builder(descriptor.build());
        v1.getMethods().forEach(extended::addMethod);
        return List.of(extended.build(), ProtoReflectionService.newInstance().bindService());
    }

    /** A synthetic file that imports google.rpc's error details, as reflection serves only what services import. */
    private static FileDescriptor imports() {
        FileDescriptor[] files = {ServerReflectionProto.getDescriptor(), ErrorDetailsProto.getDescriptor()};
        FileDescriptorProto.Builder root = FileDescriptorProto.newBuilder().setName("flotilla/reflection.proto");
        Arrays.stream(files).forEach(file -> root.addDependency(file.getName()));
        try {
            return FileDescriptor.buildFrom(root.build(), files);
        } catch (DescriptorValidationException e) {
            throw new IllegalStateException(e);
        }
    }
}
