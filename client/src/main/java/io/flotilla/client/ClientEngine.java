package io.flotilla.client;

import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.client.internal.rpc.AdminTransports;
import io.flotilla.client.internal.rpc.ChannelPool;
import io.flotilla.client.internal.rpc.GrpcFetchTransport;
import io.flotilla.client.internal.rpc.GrpcGroupTransport;
import io.flotilla.client.internal.rpc.GrpcProduceTransport;
import io.flotilla.client.internal.rpc.GrpcTransactionTransport;
import io.flotilla.client.internal.rpc.GrpcWatchTransport;
import io.flotilla.client.internal.rpc.TransportWiring;
import io.flotilla.client.internal.transaction.TransactionManager;
import io.flotilla.client.internal.transaction.TransactionSettings;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The loop thread, channels and transports of one client. The owning client starts it once fully constructed, and
 * closes it. Thread-safe.
 */
final class ClientEngine {
    private static final long JOIN_MS = 5_000;

    private final ClientConfig config;
    private final TransportWiring network;
    private final ClientLoop loop;

    /** @param name the thread name */
    ClientEngine(String name, ClientConfig config, ClientLoop.Body body) {
        this(name, config, ClientWiring.clock(), body);
    }

    ClientEngine(String name, ClientConfig config, Clock clock, ClientLoop.Body body) {
        this.config = config;
        this.network = ClientWiring.transport(config);
        this.loop = ClientWiring.loop(name, clock, body);
    }

    ClientLoop loop() {
        return loop;
    }

    ChannelPool channels() {
        return network.channels();
    }

    /** Creates a metadata follower that tracks no topics yet. */
    MetadataFollower metadata(RandomGenerator random) {
        return metadata(new GrpcWatchTransport(network.channels(), loop), random);
    }

    MetadataFollower metadata(WatchTransport watch, RandomGenerator random) {
        return new MetadataFollower(watch, config.bootstrap(), config.reconnectBackoff(), random);
    }

    AdminTransports adminTransports() {
        return new AdminTransports(network.channels(), on -> new GrpcWatchTransport(network.channels(), on));
    }

    /** The unfenced brokers in the metadata, then the bootstrap servers. Loop thread only. */
    List<Endpoint> brokers(MetadataFollower metadata) {
        List<Endpoint> all = new ArrayList<>(metadata.view().endpoints());
        all.addAll(config.bootstrap());
        return metadata.view().withoutFenced(all);
    }

    FetchTransport fetches(boolean checkCrcs, boolean readCommitted) {
        return new GrpcFetchTransport(network.channels(), loop, checkCrcs, readCommitted);
    }

    /** With acks=0, calls gRPC directly instead of from the event loop, since the records complete right after. */
    ProduceTransport produces(Acks acks) {
        return new GrpcProduceTransport(
                network.channels(), loop, acks == Acks.NONE ? Runnable::run : network.eventLoop());
    }

    GroupTransport groups() {
        return new GrpcGroupTransport(network.channels(), loop);
    }

    TransactionManager transactions(TransactionSettings settings, MetadataFollower metadata) {
        var transport = new GrpcTransactionTransport(network.channels(), loop, settings);
        return new TransactionManager(
                settings.id(),
                config.retryBackoff(),
                new TransactionManager.Ports(
                        transport,
                        metadata::findLiveBootstrapServer,
                        () -> brokers(metadata),
                        broker -> metadata.view().isFenced(broker),
                        metadata::prefer,
                        loop::wake,
                        ClientWiring.random()));
    }

    void start() {
        loop.start();
    }

    /** Runs the queued tasks and then {@code last}, waits up to 5 s for the loop to stop, and closes the channels. */
    void close(Runnable last) {
        loop.execute(() -> {
            last.run();
            loop.stop();
        });
        try {
            loop.join(JOIN_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        network.close();
    }
}
