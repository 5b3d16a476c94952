package io.flotilla.chaos.workload;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** A plain gRPC channel to each broker, with the keepalive that docs/develop/grpc.md recommends. Thread-safe. */
public final class GrpcBrokers implements AutoCloseable {
    private static final Set<Status.Code> RETRIABLE =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED);

    private final List<ManagedChannel> channels = new ArrayList<>();

    public GrpcBrokers(String bootstrapServer) {
        for (String endpoint : bootstrapServer.split(",", -1)) {
            channels.add(Grpc.newChannelBuilder("dns:///" + endpoint.strip(), InsecureChannelCredentials.create())
                    .keepAliveTime(15, TimeUnit.SECONDS)
                    .keepAliveTimeout(5, TimeUnit.SECONDS)
                    .build());
        }
    }

    /** Returns the channel at the index, modulo the number of brokers. */
    public ManagedChannel channel(int index) {
        ManagedChannel channel = channels.get(Math.floorMod(index, channels.size()));
        // gRPC's reconnect backoff grows to minutes and would count as an outage.
        channel.resetConnectBackoff();
        return channel;
    }

    /** Whether the API tells clients to retry on any broker. No scenario forbids such a failure. */
    public static boolean isRetriable(Throwable failure) {
        return RETRIABLE.contains(Status.fromThrowable(failure).getCode());
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
