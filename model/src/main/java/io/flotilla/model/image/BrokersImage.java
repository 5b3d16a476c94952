package io.flotilla.model.image;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** All registered brokers, in the order of their ids. */
public record BrokersImage(PMap<Integer, BrokerRegistration> byId) {
    public static final BrokersImage EMPTY = new BrokersImage(TreePMap.empty());

    public Optional<BrokerRegistration> broker(int id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Where other brokers reach this one; empty if it is not registered. */
    public Optional<Endpoint> internalEndpoint(int id) {
        return broker(id).flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER));
    }

    /** Where a client of the listener reaches a broker, as host:port; empty if it is unknown or lacks the listener. */
    public String clientEndpoint(int id, ClientListener listener) {
        return broker(id)
                .flatMap(broker -> broker.clientEndpoint(listener))
                .map(Endpoint::toString)
                .orElse("");
    }

    public Collection<BrokerRegistration> all() {
        return byId.values();
    }

    /** The brokers that are neither fenced nor shutting down, in the order of their ids. */
    public List<BrokerRegistration> eligible() {
        return byId.values().stream().filter(BrokerRegistration::eligible).toList();
    }

    public boolean eligible(int id) {
        return broker(id).map(BrokerRegistration::eligible).orElse(false);
    }

    /** Whether the incarnation with this epoch is fenced or has a successor; false if this image does not know it. */
    public boolean isFenced(int id, long epoch) {
        return broker(id)
                .filter(broker -> broker.epoch() > epoch || (broker.epoch() == epoch && broker.fenced()))
                .isPresent();
    }

    public BrokersImage with(BrokerRegistration broker) {
        return new BrokersImage(byId.plus(broker.brokerId(), broker));
    }

    public BrokersImage without(int id) {
        return new BrokersImage(byId.minus(id));
    }
}
