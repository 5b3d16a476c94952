package io.flotilla.gateway.rpc;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.client.internal.rpc.AdminTransports;
import io.flotilla.client.internal.rpc.BrokerChannels;
import io.flotilla.client.internal.rpc.GrpcFetchTransport;
import io.flotilla.client.internal.rpc.GrpcGroupTransport;
import io.flotilla.client.internal.rpc.GrpcProduceTransport;
import io.flotilla.gateway.cluster.Transports;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Forwards over gRPC. It uses internal listeners because advertised client endpoints may be unreachable from brokers,
 * or may all point to one load balancer. Thread-safe; does not own the channels.
 *
 * @param self this broker's internal endpoint
 * @param path of the internal listener; serves this broker's own partitions without gRPC
 */
public record GrpcTransports(
        Endpoint self,
        DataPath path,
        MessagePool messages,
        GrpcChannels channels,
        MetadataApi metadata,
        Supplier<MetadataImage> image,
        CoordinatorLocator coordinators,
        InFlightCalls calls)
        implements Transports {
    private static final long COMMIT_TIMEOUT_MS = 5_000;

    @Override
    public WatchTransport watch(CallContext caller, Executor loop) {
        return new LocalWatchTransport(metadata, image, caller, loop);
    }

    @Override
    public ProduceTransport produce(CallContext caller, Executor loop) {
        var remote = new GrpcProduceTransport(new ProduceChannels(channels, caller), loop);
        return new LocalProduceTransport(self, path, messages, caller, loop, remote);
    }

    @Override
    public FetchTransport fetch(CallContext caller, Executor loop, boolean readCommitted) {
        return new GrpcFetchTransport(new CallerChannels(channels, caller), loop, true, readCommitted);
    }

    @Override
    public Optional<LocalReplica> localReplica(PartitionId partition, CallContext caller) {
        return LocalReplica.find(path, partition, caller);
    }

    @Override
    public GroupTransport group(String group, CallContext caller, Executor loop) {
        return new GrpcGroupTransport(new CoordinatorChannels(this, group, caller, loop), loop);
    }

    @Override
    public CompletableFuture<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller) {
        Endpoint target = coordinator(request.getGroup());
        var result = new CompletableFuture<CommitOffsetsResponse>();
        CallTimeout.set(GroupsServiceGrpc.newStub(channels.to(target)), COMMIT_TIMEOUT_MS)
                .withInterceptors(new ForwardingInterceptor(caller))
                .commitOffsets(request, new StreamObserver<>() {
                    @Override
                    public void onNext(CommitOffsetsResponse response) {
                        result.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        channels.discardIfFailed(target);
                        result.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return result;
    }

    /** For an admin client with the caller's permissions. */
    public AdminTransports admin(CallContext caller) {
        return new AdminTransports(
                new AdminChannels(self, new CallerChannels(channels, caller)), loop -> watch(caller, loop));
    }

    /** Falls back to this broker if there is no coordinator; it creates the offsets topic or returns an error. */
    private Endpoint coordinator(String group) {
        return coordinators
                .locate(group)
                .flatMap(location ->
                        image.get().brokers().internalEndpoint(location.state().leader()))
                .orElse(self);
    }

    /** Writes are relayed around a failed link, because dead letters have no client that could move. */
    private record ProduceChannels(GrpcChannels shared, CallContext caller) implements BrokerChannels {
        @Override
        public Channel to(Endpoint broker) {
            Channel channel = shared.relayedTo(broker).orElseGet(() -> shared.to(broker));
            return ClientInterceptors.intercept(channel, new ForwardingInterceptor(caller));
        }

        @Override
        public void discardUnlessReady(Endpoint broker) {
            shared.discardIfFailed(broker);
            shared.suspectLink(broker);
        }
    }

    private record CallerChannels(GrpcChannels shared, CallContext caller) implements BrokerChannels {
        @Override
        public Channel to(Endpoint broker) {
            return ClientInterceptors.intercept(shared.to(broker), new ForwardingInterceptor(caller));
        }

        @Override
        public void discardUnlessReady(Endpoint broker) {
            shared.discardIfFailed(broker);
        }
    }

    /** Offset lookups go to the leader. This broker serves the other calls, which no internal listener has. */
    private record AdminChannels(Endpoint self, BrokerChannels brokers) implements BrokerChannels {
        @Override
        public Channel to(Endpoint broker) {
            return new Channel() {
                @Override
                public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
                    boolean ofLog = LogServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
                    return brokers.to(ofLog ? broker : self).newCall(method, options);
                }

                @Override
                public String authority() {
                    return broker.toString();
                }
            };
        }

        @Override
        public void discardUnlessReady(Endpoint broker) {
            brokers.discardUnlessReady(broker);
        }
    }

    /** Leads to the group's coordinator. Its calls fail when it is replaced, since a frozen one never ends them. */
    private record CoordinatorChannels(GrpcTransports transports, String group, CallContext caller, Executor loop)
            implements BrokerChannels {
        @Override
        public Channel to(Endpoint ignored) {
            // Located first, so that a move between the two lookups fails the call.
            Optional<InFlightCalls.Target> target = transports
                    .coordinators
                    .locate(group)
                    .map(location -> new InFlightCalls.Target(location.state().leader(), List.of(location.id())));
            Channel channel = ClientInterceptors.intercept(
                    transports.channels.to(transports.coordinator(group)), new ForwardingInterceptor(caller));
            return target.isEmpty()
                    ? channel
                    : ClientInterceptors.intercept(
                            channel, new FailOnMoveInterceptor(transports.calls, target.get(), loop));
        }

        @Override
        public void discardUnlessReady(Endpoint ignored) {
            transports.channels.discardIfFailed(transports.coordinator(group));
        }
    }
}
