package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.PartitionShardLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.InternalTopicGrower;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.server.config.ThreadsConfig;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Hosts a broker's coordinators, and owns their loops, internal services and connections. Everything is registered by
 * the thread that assembles the broker, before the loops start. It must receive a metadata change before coordinator
 * lookups do.
 */
final class CoordinatorHost implements MetadataListener {
    private final BrokerContext base;
    private final List<Hosted<?>> coordinators = new ArrayList<>();
    private final List<PartitionLoop> loops = new ArrayList<>();
    private final List<ServerServiceDefinition> services = new ArrayList<>();
    private final List<GrpcChannels> channels = new ArrayList<>();

    CoordinatorHost(BrokerContext base) {
        this.base = base;
        services.add(base.relay.service(base.budget.limitBytes() / 8));
        channels.add(base.relayChannels);
    }

    /** Runs a coordinator for the partitions of the topic that this broker leads. */
    <C extends Coordinator> Hosted<C> register(
            InternalTopic topic,
            Supplier<InternalTopicCreator.Settings> size,
            Function<CoordinatorRuntime.Ports, C> factory) {
        var hosted = new Hosted<>(topic, size, factory);
        coordinators.add(hosted);
        return hosted;
    }

    /** A registered coordinator, and the means to call its counterparts on all brokers. */
    final class Hosted<C extends Coordinator> {
        final C coordinator;
        final CoordinatorLocator locator;
        final InternalTopicCreator topicCreator;
        private final InternalTopicGrower topicGrower;

        private Hosted(
                InternalTopic topic,
                Supplier<InternalTopicCreator.Settings> size,
                Function<CoordinatorRuntime.Ports, C> factory) {
            this.locator = new CoordinatorLocator(topic, base.image, base.image);
            var environment = new InternalTopicCreator.Environment(base.clock, base.ports.uuids());
            this.topicCreator =
                    new InternalTopicCreator(topic, base.forwarder, base.revisions, base.image, environment, size);
            this.topicGrower = new InternalTopicGrower(
                    topic,
                    base.forwarder,
                    base.ports.metadataLoop(),
                    () -> size.get().replicationFactor());
            ThreadsConfig threads = base.config.threads();
            int count = Math.min(
                    topic.equals(InternalTopic.OFFSETS) ? threads.groupLoops() : threads.coordinatorLoops(),
                    topic.partitionsMax());
            this.coordinator = factory.apply(new CoordinatorRuntime.Ports(
                    base.config.nodeId(),
                    IntStream.range(0, count).mapToObj(number -> newLoop()).toList(),
                    base.clock,
                    PartitionShardLog.factory(
                            topic, base.registry::find, base.ports.readers().cached(), base.clock),
                    locator));
        }

        /**
         * Serves a service of one unary method on the internal listener, and returns the router that calls it.
         *
         * @param clusterId reads the request's {@code cluster_id}, which the router sets
         */
        <Q, R> Router<Q, R> serve(
                MethodDescriptor<Q, R> method,
                Function<Q, String> clusterId,
                BiFunction<C, Q, CompletableFuture<R>> handler) {
            var service = new ServiceDescriptor(Objects.requireNonNull(method.getServiceName()), method);
            addService(new ServiceBuilder(service, BrokerRegistration.INTERNAL_LISTENER, base.clock)
                    .cancellable(method, (request, caller) -> {
                        base.admission.checkCluster(clusterId.apply(request));
                        return handler.apply(coordinator, request);
                    })
                    .build());
            return router(method, request -> handler.apply(coordinator, request));
        }

        /** A router with its own connections, which passes the calls for this broker to {@code local}. */
        <Q, R> Router<Q, R> router(MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> local) {
            return router(newPeerClient().method(method).withLocal(base.config.nodeId(), local, base.ports.lookups()));
        }

        <Q, R> Router<Q, R> router(PeerMethod<Q, R> method) {
            return new Router<>(locator, topicCreator::ensureExists, base.calls, method);
        }
    }

    /** For a service that {@link Hosted#serve} cannot express. */
    void addService(ServerServiceDefinition service) {
        services.add(service);
    }

    PartitionLoop newLoop() {
        var loop = new PartitionLoop(LoopSettings.defaults(), base.clock);
        loops.add(loop);
        return loop;
    }

    /** Has its own connections, so that its calls do not wait behind replicated batches or another feature's calls. */
    GrpcPeerClient newPeerClient() {
        GrpcChannels own = base.newChannels(this::services);
        channels.add(own);
        return new GrpcPeerClient(own, base.image, base.clock);
    }

    List<PartitionLoop> loops() {
        return List.copyOf(loops);
    }

    List<ServerServiceDefinition> services() {
        return List.copyOf(services);
    }

    @Override
    public void onChange(MetadataChange change) {
        base.relayChannels.abortCallsToFenced(
                change.before().brokers(), change.after().brokers(), base.config.nodeId());
        for (Hosted<?> hosted : coordinators) {
            hosted.coordinator.onChange(change);
            hosted.topicGrower.onChange(change);
        }
    }

    /** Fails the pending requests, then closes the loops. Call it before the partitions stop. */
    void stop() {
        coordinators.forEach(hosted -> hosted.coordinator.runtime().stop());
        loops.forEach(loop -> loop.execute(loop::close));
    }

    void close() {
        channels.forEach(GrpcChannels::close);
    }
}
