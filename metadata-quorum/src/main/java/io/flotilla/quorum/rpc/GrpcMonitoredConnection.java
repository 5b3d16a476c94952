package io.flotilla.quorum.rpc;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;

/** Reports the connectivity state of an idle gRPC channel. */
final class GrpcMonitoredConnection implements MonitoredConnection {
    private final ManagedChannel channel;

    /** Takes ownership of the channel. */
    GrpcMonitoredConnection(ManagedChannel channel) {
        this.channel = channel;
    }

    @Override
    public boolean isUp() {
        return channel.getState(true) == ConnectivityState.READY;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
