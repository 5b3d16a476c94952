package io.flotilla.sim.fault;

import io.flotilla.model.image.TopicImage;
import java.util.List;

/** An operator changes min.insync.replicas of a topic. */
final class ChangedMinIsr implements Fault {
    @Override
    public String kind() {
        return "min-isr-changed";
    }

    @Override
    public boolean inject(FaultContext context) {
        List<TopicImage> topics = context.image().topics().byName().values().stream()
                .filter(topic -> !context.image().isInternalTopic(topic.name()))
                .toList();
        if (topics.isEmpty()) {
            return false;
        }
        TopicImage topic = topics.get(context.random().nextInt(topics.size()));
        int replicas = topic.partitions().get(0).replicationFactor();
        int minIsr = 1 + context.random().nextInt(replicas);
        context.operator().setMinIsr(topic.name(), minIsr);
        return minIsr != topic.settings().minInsyncReplicas(replicas);
    }
}
