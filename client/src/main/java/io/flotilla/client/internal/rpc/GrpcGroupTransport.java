package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsResponse;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.FindCoordinatorsResponse;
import io.flotilla.proto.v1.GroupCoordinator;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.flotilla.proto.v1.OffsetToCommit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Sends group requests over gRPC. Called by the client's loop. */
public final class GrpcGroupTransport implements GroupTransport {
    private final BrokerChannels channels;
    private final Executor loop;

    public GrpcGroupTransport(BrokerChannels channels, Executor loop) {
        this.channels = channels;
        this.loop = loop;
    }

    /** Converts a response for the listener. An invalid response is reported as a failure. */
    record Translated<M, A>(Function<M, A> translation, ResponseListener<A> listener) implements UnaryCall.Receiver<M> {
        @Override
        public void received(M response) {
            A translated;
            try {
                translated = translation.apply(response);
            } catch (IllegalArgumentException e) {
                listener.failed(FlotillaError.unknown(
                        ErrorCode.UNKNOWN_SERVER_ERROR, "the broker sent an invalid response: " + e.getMessage()));
                return;
            }
            listener.onResponse(translated);
        }

        @Override
        public void failed(FlotillaError error) {
            listener.failed(error);
        }
    }

    UnaryCall.Target target(Endpoint broker, long timeoutMs) {
        return new UnaryCall.Target(channels, broker, loop, timeoutMs);
    }

    @Override
    public void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener) {
        UnaryCall.start(
                target(broker, timeoutMs),
                GroupsServiceGrpc.getFindCoordinatorsMethod(),
                FindCoordinatorsRequest.newBuilder().addGroups(group).build(),
                new UnaryCall.Receiver<FindCoordinatorsResponse>() {
                    @Override
                    public void received(FindCoordinatorsResponse response) {
                        report(response.getCoordinatorsList(), listener);
                    }

                    @Override
                    public void failed(FlotillaError error) {
                        listener.failed(error);
                    }
                });
    }

    private static void report(List<GroupCoordinator> coordinators, ResponseListener<Endpoint> listener) {
        if (coordinators.isEmpty()) {
            listener.failed(FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE, "the broker's response has no coordinator"));
            return;
        }
        GroupCoordinator coordinator = coordinators.get(0);
        if (coordinator.hasError()) {
            listener.failed(Errors.ofMessage(coordinator.getError()));
            return;
        }
        Endpoint endpoint;
        try {
            endpoint = Endpoint.parse(coordinator.getEndpoint());
        } catch (IllegalArgumentException e) {
            listener.failed(FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE, "invalid coordinator endpoint: " + e.getMessage()));
            return;
        }
        listener.onResponse(endpoint);
    }

    @Override
    public JoinStream join(Endpoint coordinator, JoinParams hello, JoinListener listener) {
        BidiCall<JoinRequest, JoinResponse, GroupMessages.JoinEvent> call = BidiCall.open(
                new BidiCall.Target(channels, coordinator, loop),
                GroupsServiceGrpc.getJoinMethod(),
                GroupMessages::joinEvent,
                new BidiCall.Receiver<>() {
                    @Override
                    public void received(GroupMessages.JoinEvent message) {
                        message.to(listener);
                    }

                    @Override
                    public void broken(FlotillaError error) {
                        listener.broken(error);
                    }
                });
        call.send(GroupMessages.hello(hello));
        return new JoinStream() {
            @Override
            public void heartbeat(Heartbeat heartbeat) {
                call.send(GroupMessages.heartbeat(heartbeat));
            }

            @Override
            public void leave() {
                call.send(GroupMessages.LEAVE);
                call.halfClose();
            }

            @Override
            public void close() {
                call.close();
            }
        };
    }

    @Override
    public void commit(
            Call call,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener) {
        commit(call, GroupMessages.commit(call.group(), author), offsets, listener);
    }

    /** Adds the offsets to the request, and sends it. */
    void commit(
            Call call,
            CommitOffsetsRequest.Builder request,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener) {
        List<Map.Entry<GroupPartition, Committed>> order = List.copyOf(offsets.entrySet());
        List<OffsetToCommit> messages = order.stream()
                .map(entry -> GroupMessages.offset(entry.getKey(), entry.getValue()))
                .toList();
        UnaryCall.start(
                target(call.coordinator(), call.timeoutMs()),
                GroupsServiceGrpc.getCommitOffsetsMethod(),
                request.addAllOffsets(messages).build(),
                new Translated<CommitOffsetsResponse, CommitErrors>(
                        response -> GroupMessages.commitErrors(
                                order.stream().map(Map.Entry::getKey).toList(), response),
                        listener));
    }

    @Override
    public void fetchOffsets(
            Call call, Collection<GroupPartition> partitions, boolean renew, ResponseListener<Offsets> listener) {
        UnaryCall.start(
                target(call.coordinator(), call.timeoutMs()),
                GroupsServiceGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder()
                        .setGroup(call.group())
                        .addAllPartitions(GroupMessages.grouped(partitions))
                        .setRenew(renew)
                        .build(),
                new Translated<FetchOffsetsResponse, Offsets>(
                        response -> GroupMessages.offsets(partitions, response), listener));
    }
}
