package io.flotilla.broker.request.rpc.group;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.request.api.group.GroupMessages;
import io.flotilla.broker.request.api.group.LocalGroupHandler;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Serves group requests forwarded by other brokers. Internal listener only. Thread-safe; never blocks. */
public final class CoordinationService extends CoordinationServiceGrpc.CoordinationServiceImplBase {
    private final LocalGroupHandler groups;
    private final ReplicaAdmission admission;

    public CoordinationService(GroupCoordinatorService coordinator, ReplicaAdmission admission) {
        this.groups = new LocalGroupHandler(coordinator);
        this.admission = admission;
    }

    @Override
    public void coordinate(CoordinateRequest request, StreamObserver<CoordinateResponse> reply) {
        ServiceBuilder.respond(reply, () -> {
            admission.checkCluster(request.getClusterId());
            return dispatch(request);
        });
    }

    private CompletableFuture<CoordinateResponse> dispatch(CoordinateRequest request) {
        CoordinateResponse.Builder response = CoordinateResponse.newBuilder();
        return switch (request.getQuestionCase()) {
            case LIST ->
                groups.list(request.getList())
                        .thenApply(result -> response.setList(result).build());
            case DESCRIBE ->
                groups.describe(request.getDescribe())
                        .thenApply(result -> response.setDescribe(result).build());
            case DELETE ->
                groups.delete(request.getDelete())
                        .thenApply(result -> response.setDelete(result).build());
            case RESET ->
                groups.reset(request.getReset(), request.getPrincipal())
                        .thenApply(result -> response.setReset(result).build());
            case COPY -> groups.copy(request.getCopy()).thenApply(done -> response.build());
            case RESTORE ->
                groups.restore(request.getRestore())
                        .thenApply(result -> response.setRestore(result).build());
            case QUESTION_NOT_SET -> throw GroupMessages.invalid("the request specifies no operation");
        };
    }
}
