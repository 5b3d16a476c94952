package io.flotilla.sim.client;

import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.rpc.ChannelPool;
import io.flotilla.client.internal.rpc.GrpcFetchTransport;
import io.flotilla.client.internal.rpc.GrpcGroupTransport;
import io.flotilla.client.internal.rpc.GrpcProduceTransport;
import io.flotilla.client.internal.rpc.GrpcTransactionTransport;
import io.flotilla.client.internal.rpc.GrpcWatchTransport;
import io.flotilla.client.internal.transaction.TransactionSettings;
import io.flotilla.client.internal.transaction.TransactionTransport;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.sim.rpc.InterceptedChannels;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.OsProcess;
import java.util.List;
import java.util.Random;
import java.util.function.LongUnaryOperator;

/** Assembles a client's thread, channels and metadata as the client library does. */
public final class ClientWiring {
    public static final Backoff.Limits RETRIES = new Backoff.Limits(20, 200);
    public static final Backoff.Limits RECONNECTS = new Backoff.Limits(20, 1_000);

    private final ClientThread thread;
    private final ChannelPool channels;
    private final MetadataFollower metadata;

    /** @param body advances the client to a time, and returns the nanoseconds until its next deadline */
    public ClientWiring(OsProcess process, Wire wire, List<Endpoint> bootstrap, Random random, LongUnaryOperator body) {
        thread = new ClientThread(process, body);
        channels = new ChannelPool(endpoint -> wire.channel(process, endpoint));
        metadata = new MetadataFollower(new GrpcWatchTransport(channels, thread), bootstrap, RECONNECTS, random);
    }

    public ClientThread thread() {
        return thread;
    }

    public MetadataFollower metadata() {
        return metadata;
    }

    public ProduceTransport produces() {
        return new GrpcProduceTransport(channels, thread);
    }

    public FetchTransport fetches() {
        return new GrpcFetchTransport(channels, thread);
    }

    /** Produces batches that the broker stores in Kafka's encoding. */
    ProduceTransport kafkaProduces() {
        return new GrpcProduceTransport(InterceptedChannels.kafkaProduces(channels), thread);
    }

    /** Fetches as a client that reads only the protobuf encoding. */
    FetchTransport protobufFetches() {
        return new GrpcFetchTransport(InterceptedChannels.protobufFetches(channels), thread);
    }

    public TransactionTransport transactions(TransactionSettings settings) {
        return new GrpcTransactionTransport(channels, thread, settings);
    }

    public GroupTransport groups() {
        return new GrpcGroupTransport(channels, thread);
    }
}
