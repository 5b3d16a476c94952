package io.flotilla.kafka.api;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An unfenced broker, as clients reach it. */
record LiveBroker(int id, String host, int port, @Nullable String rack) {
    static Optional<LiveBroker> find(MetadataImage image, int id) {
        return image.brokers().broker(id).flatMap(LiveBroker::of);
    }

    static List<LiveBroker> all(MetadataImage image) {
        return image.brokers().all().stream()
                .flatMap(broker -> of(broker).stream())
                .toList();
    }

    private static Optional<LiveBroker> of(BrokerRegistration broker) {
        return broker.fenced() ? Optional.empty() : evenIfFenced(broker);
    }

    static Optional<LiveBroker> evenIfFenced(BrokerRegistration broker) {
        return broker.listener(BrokerRegistration.CLIENT_LISTENER)
                .map(endpoint -> new LiveBroker(
                        broker.brokerId(),
                        endpoint.host(),
                        endpoint.port(),
                        broker.rack().orElse(null)));
    }
}
