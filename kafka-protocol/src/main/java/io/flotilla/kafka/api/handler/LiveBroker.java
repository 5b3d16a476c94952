package io.flotilla.kafka.api.handler;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An unfenced broker, as the clients of one listener reach it. A broker without that listener is not live. */
public record LiveBroker(
        int id, String host, int port, @Nullable String rack) {
    public static Optional<LiveBroker> find(MetadataImage image, int id, ClientListener listener) {
        return image.brokers().broker(id).flatMap(broker -> of(broker, listener));
    }

    public static List<LiveBroker> all(MetadataImage image, ClientListener listener) {
        return image.brokers().all().stream()
                .flatMap(broker -> of(broker, listener).stream())
                .toList();
    }

    private static Optional<LiveBroker> of(BrokerRegistration broker, ClientListener listener) {
        return broker.fenced() ? Optional.empty() : evenIfFenced(broker, listener);
    }

    public static Optional<LiveBroker> evenIfFenced(BrokerRegistration broker, ClientListener listener) {
        return broker.clientEndpoint(listener)
                .map(endpoint -> new LiveBroker(
                        broker.brokerId(),
                        endpoint.host(),
                        endpoint.port(),
                        broker.rack().orElse(null)));
    }
}
