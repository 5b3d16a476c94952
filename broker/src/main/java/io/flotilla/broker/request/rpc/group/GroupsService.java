package io.flotilla.broker.request.rpc.group;

import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;

/** Serves {@link GroupApi} over gRPC. */
public final class GroupsService {
    private GroupsService() {}

    public static ServerServiceDefinition definition(GroupApi api, String listener, Clock clock) {
        return new ServiceBuilder(GroupsServiceGrpc.getServiceDescriptor(), listener, clock)
                        .unary(GroupsServiceGrpc.getFindCoordinatorsMethod(), api::findCoordinators)
                        .unary(GroupsServiceGrpc.getCommitOffsetsMethod(), api::commitOffsets)
                        .unary(GroupsServiceGrpc.getFetchOffsetsMethod(), api::fetchOffsets)
                        .unary(GroupsServiceGrpc.getListGroupsMethod(), api::listGroups)
                        .unary(GroupsServiceGrpc.getDescribeGroupsMethod(), api::describeGroups)
                        .unary(GroupsServiceGrpc.getDeleteGroupsMethod(), api::deleteGroups)
                        .unary(GroupsServiceGrpc.getResetOffsetsMethod(), api::resetOffsets)
                        .stream(GroupsServiceGrpc.getJoinMethod(), (call, caller) -> join(api, call, caller))
                        .build();
    }

    private static JoinStream join(GroupApi api, ServerCall<JoinRequest, JoinResponse> call, CallContext caller) {
        call.sendHeaders(new Metadata());
        call.request(1);
        return new JoinStream(call, caller, api.connect(caller));
    }
}
