package io.flotilla.client.internal.rpc;

import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import java.util.Optional;

/** The consumer group admin calls, made through {@link AdminCalls}. */
public final class GroupCalls {
    private final AdminCalls calls;

    public GroupCalls(AdminCalls calls) {
        this.calls = calls;
    }

    public ListGroupsResponse list(ListGroupsRequest request) {
        return calls.call(GroupsServiceGrpc.getListGroupsMethod(), request);
    }

    public DescribeGroupsResponse describe(DescribeGroupsRequest request) {
        return calls.call(GroupsServiceGrpc.getDescribeGroupsMethod(), request);
    }

    /** Describes one group. Retries while its coordinator is unavailable or loading; throws any other error. */
    public GroupDescription describe(String group) {
        DescribeGroupsResponse described = calls.call(
                GroupsServiceGrpc.getDescribeGroupsMethod(),
                DescribeGroupsRequest.newBuilder().addGroups(group).build(),
                Optional.empty(),
                response -> Optional.of(response.getGroups(0))
                        .filter(GroupDescription::hasError)
                        .map(failed -> Errors.ofMessage(failed.getError())));
        return described.getGroups(0);
    }

    public DeleteGroupsResponse delete(DeleteGroupsRequest request) {
        return calls.call(GroupsServiceGrpc.getDeleteGroupsMethod(), request);
    }

    public ResetOffsetsResponse reset(ResetOffsetsRequest request) {
        return calls.call(GroupsServiceGrpc.getResetOffsetsMethod(), request);
    }
}
