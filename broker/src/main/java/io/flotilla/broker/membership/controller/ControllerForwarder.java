package io.flotilla.broker.membership.controller;

import io.flotilla.model.call.CallContext;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.ExplainPartitionResponse;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import java.util.concurrent.CompletionStage;

/**
 * Forwards requests to the active controller with the caller's identity, retrying until the caller's deadline (30 s if
 * it has none). Requests must be idempotent or carry a request id. Futures fail with the controller's error or with
 * REQUEST_TIMED_OUT, whose outcome is UNKNOWN if an attempt may have been applied. Thread-safe.
 */
public interface ControllerForwarder {
    CompletionStage<CreateTopicsResponse> createTopics(CreateTopicsRequest request, CallContext caller);

    CompletionStage<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request, CallContext caller);

    CompletionStage<ExplainPartitionResponse> explainPartition(ExplainPartitionRequest request, CallContext caller);

    CompletionStage<AddControllerResponse> addController(AddControllerRequest request, CallContext caller);

    CompletionStage<RemoveControllerResponse> removeController(RemoveControllerRequest request, CallContext caller);

    CompletionStage<TransferLeadershipResponse> transferLeadership(
            TransferLeadershipRequest request, CallContext caller);

    CompletionStage<AdministrativeResult> administer(AdministrativeOperation operation, CallContext caller);

    CompletionStage<DescribeQuorumResponse> describeQuorum(CallContext caller);

    /**
     * A revision that includes every change committed before the call, which that of {@link #describeQuorum} may not
     * during a change of the controller. It costs a write to the quorum's log.
     */
    CompletionStage<Long> confirmedRevision(CallContext caller);
}
