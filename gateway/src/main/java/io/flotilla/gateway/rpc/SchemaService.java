package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.grpc.ServerServiceDefinition;

/** Serves the schema registry over gRPC. */
public final class SchemaService {
    private SchemaService() {}

    public static ServerServiceDefinition definition(SchemaApi api, String listener, Clock clock) {
        return new ServiceBuilder(SchemaServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(SchemaServiceGrpc.getRegisterSchemaMethod(), api::register)
                .unary(SchemaServiceGrpc.getLookUpSchemaMethod(), api::lookUp)
                .unary(SchemaServiceGrpc.getGetSchemaMethod(), api::get)
                .unary(SchemaServiceGrpc.getGetSchemaVersionMethod(), api::getVersion)
                .unary(SchemaServiceGrpc.getListSubjectsMethod(), api::list)
                .unary(SchemaServiceGrpc.getDescribeSubjectMethod(), api::describe)
                .unary(SchemaServiceGrpc.getCheckCompatibilityMethod(), api::check)
                .unary(SchemaServiceGrpc.getDeleteSchemasMethod(), api::delete)
                .unary(SchemaServiceGrpc.getConfigureSubjectMethod(), api::configure)
                .build();
    }
}
