package io.flotilla.server;

import io.flotilla.broker.coordinator.kv.KvCoordinatorService;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.PartitionShardLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.peer.controller.GrpcControllerForwarder;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.InternalTopicGrower;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.KvStoreServiceGrpc;
import java.util.function.Supplier;

/** The key-value store with its event loop, for when this broker leads it. Stopped before the partitions. */
final class KvEngine {
    private static final InternalTopic TOPIC = InternalTopic.KV;

    final PartitionLoop loop;
    final KvCoordinatorService store;
    final KvStoreClient router;

    private final BrokerContext base;

    /** Separate from the broker's other channels, so that renewals do not wait behind replicated batches. */
    private final GrpcChannels channels;

    /** @param topicCreator the result of {@link #topicCreator}, once it exists */
    KvEngine(BrokerContext base, Supplier<InternalTopicCreator> topicCreator) {
        this.base = base;
        this.loop = new PartitionLoop(LoopSettings.defaults(), base.clock);
        this.channels = new GrpcChannels(base.ports.channels());
        var locator = new CoordinatorLocator(TOPIC, base.image, base.image);
        this.store = new KvCoordinatorService(
                new CoordinatorRuntime.Ports(
                        base.config.nodeId(),
                        loop,
                        base.clock,
                        PartitionShardLog.factory(
                                TOPIC, base.registry::find, base.ports.readers().cached(), base.clock),
                        locator),
                base.config.kv().store(),
                base.security.authorizer());
        var method = new GrpcPeerClient(channels, base.image, base.clock)
                .method(KvStoreServiceGrpc.getKvMethod())
                .withLocal(base.config.nodeId(), store::handle, base.ports.lookups());
        this.router = new KvStoreClient(
                new Router<>(locator, () -> topicCreator.get().ensureExists(), base.calls, method), base.clock);
    }

    InternalTopicCreator topicCreator(GrpcControllerForwarder controller, RevisionWaiter revisions) {
        return new InternalTopicCreator(
                TOPIC,
                controller,
                revisions,
                base.image,
                new InternalTopicCreator.Environment(base.clock, base.ports.uuids()),
                new InternalTopicCreator.Settings(1, base.config.kv().replicationFactor()));
    }

    MetadataListener topicGrower() {
        return new InternalTopicGrower(
                TOPIC,
                new GrpcControllerForwarder(base.ports.control(), base.clock, base.controller),
                base.ports.metadataLoop(),
                base.config.kv().replicationFactor());
    }

    /** Fails the pending requests, then closes the loop. */
    void stop() {
        store.stop(loop::close);
    }

    void close() {
        channels.close();
    }
}
