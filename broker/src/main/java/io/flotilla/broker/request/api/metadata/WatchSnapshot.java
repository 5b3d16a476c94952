package io.flotilla.broker.request.api.metadata;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.proto.v1.WatchResponse;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/** Splits an image into messages of bounded size, built lazily as they are sent. Owned by its watcher. */
final class WatchSnapshot {
    /** Keeps a message far below the 4 MiB that stock clients accept. */
    private static final int PARTITIONS_MAX = 5_000;

    private static final int TOPICS_MAX = 1_000;

    private final MetadataImage image;
    private final ClientListener listener;
    private final Iterator<TopicImage> topics;
    private final List<String> unauthorized;
    private boolean started;

    WatchSnapshot(MetadataImage image, ClientListener listener, Predicate<String> followed, List<String> unauthorized) {
        this.unauthorized = unauthorized;
        this.image = image;
        this.listener = listener;
        this.topics = image.topics().byName().values().stream()
                .filter(topic -> followed.test(topic.name()))
                .iterator();
    }

    /** The next message; the final one has {@code last} set. */
    WatchResponse next(int controllerId) {
        WatchResponse.Builder message = WatchDelta.response(image, controllerId).setSnapshot(true);
        if (!started) {
            started = true;
            message.addAllUnauthorizedTopics(unauthorized);
            for (BrokerRegistration broker : image.brokers().all()) {
                message.addBrokers(ClusterViews.broker(broker, image.brokerConfigs(), listener));
            }
        }
        int partitions = 0;
        while (topics.hasNext() && message.getTopicsCount() < TOPICS_MAX && partitions < PARTITIONS_MAX) {
            TopicImage topic = topics.next();
            partitions += topic.partitions().size();
            message.addTopics(ClusterViews.topic(topic));
        }
        return message.setLast(!topics.hasNext()).build();
    }

    long revision() {
        return image.revision();
    }
}
