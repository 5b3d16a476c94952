package io.flotilla.gateway.queue;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.proto.v1.ReceiveRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * The topics that a request reads with one priority, and the group that reads them.
 *
 * @param topics one that the request names. If it is a bound queue's own topic or source, the other one follows
 */
record ReceiveRoute(String group, List<String> topics) {

    /** Highest priority first. */
    static List<ReceiveRoute> of(ReceiveRequest request, MetadataImage image) {
        List<ReceiveRoute> routes = new ArrayList<>();
        for (String topic : new LinkedHashSet<>(QueueApi.topics(request))) {
            String group = QueueApi.group(request, topic);
            String source = Queues.source(image, group);
            String other = topic.equals(group) ? source : topic.equals(source) ? group : "";
            boolean named = request.getTopicsList().contains(other);
            boolean both =
                    !other.isEmpty() && !named && image.topics().named(other).isPresent();
            routes.add(new ReceiveRoute(group, both ? List.of(topic, other) : List.of(topic)));
        }
        return routes;
    }

    /** Of all routes. */
    static List<String> topics(ReceiveRequest request, MetadataImage image) {
        return of(request, image).stream()
                .flatMap(route -> route.topics().stream())
                .toList();
    }
}
