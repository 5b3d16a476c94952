package io.flotilla.server.broker;

import io.flotilla.broker.membership.registration.BrokerLifecycle;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.request.rpc.replication.ReplicaStreams;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Late-bound access to the broker's lifecycle and replica streams, for components built before them. Thread-safe. */
final class BrokerIncarnation implements LastContactTimes, MetadataListener {
    private volatile @Nullable BrokerLifecycle lifecycle;
    private volatile @Nullable ReplicaStreams streams;
    private volatile BooleanSupplier cutOff = () -> false;

    void attach(BrokerLifecycle attached) {
        lifecycle = attached;
    }

    void attach(ReplicaStreams attached) {
        streams = attached;
    }

    void attachCutOff(BooleanSupplier attached) {
        cutOff = attached;
    }

    /** The broker epoch, or -1 before registration. */
    long epoch() {
        BrokerLifecycle attached = lifecycle;
        return attached == null ? -1 : attached.brokerEpoch();
    }

    /** Reports a failed log directory to the controller immediately. */
    void onLogsLost() {
        BrokerLifecycle attached = lifecycle;
        if (attached != null) {
            attached.onLogsLost();
        }
    }

    @Override
    public long controllerHeardAtNanos() {
        BrokerLifecycle attached = lifecycle;
        return attached == null ? Long.MIN_VALUE : attached.controllerHeardAtNanos();
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        ReplicaStreams attached = streams;
        return attached == null ? Long.MIN_VALUE : attached.heardAtNanos(brokerId);
    }

    @Override
    public long confirmedGeneration() {
        BrokerLifecycle attached = lifecycle;
        return attached == null ? UNCONFIRMED : attached.confirmedGeneration();
    }

    @Override
    public boolean isCutOff() {
        return cutOff.getAsBoolean();
    }

    @Override
    public void onChange(MetadataChange change) {
        BrokerLifecycle attached = lifecycle;
        if (attached != null) {
            attached.onMetadataApplied();
        }
    }
}
