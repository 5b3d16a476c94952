package io.flotilla.server.broker;

import io.flotilla.broker.replication.isr.Eligibility;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import java.util.function.Supplier;

/**
 * The applied metadata image, for components that are built before the metadata follower. It is notified after the
 * replica manager, so it never shows a change that the replicas have not received. Thread-safe.
 */
final class AppliedImage implements MetadataListener, Supplier<MetadataImage>, Eligibility, BrokerEndpoints {
    private volatile MetadataImage image = MetadataImage.EMPTY;

    @Override
    public void onChange(MetadataChange change) {
        image = change.after();
    }

    @Override
    public MetadataImage get() {
        return image;
    }

    @Override
    public boolean mayJoin(int brokerId, long brokerEpoch) {
        return image.brokers()
                .broker(brokerId)
                .filter(broker -> broker.eligible() && broker.epoch() == brokerEpoch)
                .isPresent();
    }

    @Override
    public String clientEndpoint(int brokerId, ClientListener listener) {
        return image.brokers().clientEndpoint(brokerId, listener);
    }
}
