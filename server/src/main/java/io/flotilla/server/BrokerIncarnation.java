package io.flotilla.server;

import io.flotilla.broker.isr.LastContactTimes;
import io.flotilla.broker.metadata.MetadataChange;
import io.flotilla.broker.metadata.MetadataListener;
import io.flotilla.broker.registration.BrokerLifecycle;
import io.flotilla.broker.rpc.replication.ReplicaStreams;
import org.jspecify.annotations.Nullable;

/** This broker incarnation, for components that are built before its lifecycle and replica streams. Thread-safe. */
final class BrokerIncarnation implements LastContactTimes, MetadataListener {
    private volatile @Nullable BrokerLifecycle lifecycle;
    private volatile @Nullable ReplicaStreams streams;

    void attach(BrokerLifecycle made) {
        lifecycle = made;
    }

    void attach(ReplicaStreams made) {
        streams = made;
    }

    /** The broker epoch, or -1 before registration. */
    long epoch() {
        BrokerLifecycle made = lifecycle;
        return made == null ? -1 : made.brokerEpoch();
    }

    /** Reports a failed log directory to the controller immediately. */
    void onLogsLost() {
        BrokerLifecycle made = lifecycle;
        if (made != null) {
            made.onLogsLost();
        }
    }

    @Override
    public long controllerHeardAtNanos() {
        BrokerLifecycle made = lifecycle;
        return made == null ? Long.MIN_VALUE : made.controllerHeardAtNanos();
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        ReplicaStreams made = streams;
        return made == null ? Long.MIN_VALUE : made.heardAtNanos(brokerId);
    }

    @Override
    public void onChange(MetadataChange change) {
        BrokerLifecycle made = lifecycle;
        if (made != null) {
            made.onMetadataApplied();
        }
    }
}
