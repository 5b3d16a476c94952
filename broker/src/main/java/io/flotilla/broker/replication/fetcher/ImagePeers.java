package io.flotilla.broker.replication.fetcher;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import java.util.Optional;
import java.util.function.Supplier;

/** Looks up follower and leader registrations in the applied metadata. Thread-safe if the supplier is. */
public final class ImagePeers implements ReplicaPeers {
    private final Supplier<MetadataImage> image;
    private final int brokerId;
    private final IncarnationId incarnation;

    /**
     * @param image the applied metadata
     * @param brokerId this broker
     */
    public ImagePeers(Supplier<MetadataImage> image, int brokerId, IncarnationId incarnation) {
        this.image = image;
        this.brokerId = brokerId;
        this.incarnation = incarnation;
    }

    @Override
    public boolean mayLead(int peerId) {
        return image.get().brokers().eligible(peerId);
    }

    @Override
    public int count() {
        return image.get().brokers().all().size() - 1;
    }

    @Override
    public Optional<ReplicaStreamParams> streamParams(int leaderId) {
        MetadataImage now = image.get();
        Optional<BrokerRegistration> own = now.brokers()
                .broker(brokerId)
                .filter(registered -> registered.incarnation().equals(incarnation));
        Optional<BrokerRegistration> leader = now.brokers().broker(leaderId);
        Optional<Endpoint> endpoint =
                leader.flatMap(registered -> registered.listener(BrokerRegistration.INTERNAL_LISTENER));
        if (own.isEmpty() || endpoint.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new ReplicaStreamParams(
                now.clusterId(),
                brokerId,
                own.get().epoch(),
                incarnation,
                leaderId,
                endpoint.get(),
                leader.get().epoch()));
    }
}
