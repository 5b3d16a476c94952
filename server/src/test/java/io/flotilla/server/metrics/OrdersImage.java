package io.flotilla.server.metrics;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Metadata of topic orders on brokers 1 to 3, of which 3 is fenced. */
public final class OrdersImage {
    static final TopicId ORDERS = new TopicId(new UUID(1, 1));

    private OrdersImage() {}

    public static MetadataImage with(PartitionState... partitions) {
        MetadataImage image = MetadataImage.EMPTY.withCluster("c", "h").withRevision(40);
        for (int id = 1; id <= 3; id++) {
            image = image.withBrokers(image.brokers().with(broker(id, id == 3)));
        }
        TopicImage topic = TopicImage.empty("orders", ORDERS).withConfig("min.insync.replicas", Optional.of("2"));
        for (int number = 0; number < partitions.length; number++) {
            topic = topic.withPartition(number, partitions[number]);
        }
        return image.withTopics(image.topics().with(topic));
    }

    private static BrokerRegistration broker(int id, boolean fenced) {
        return new BrokerRegistration(
                id,
                new IncarnationId(new UUID(2, id)),
                id,
                Optional.empty(),
                Map.of(),
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                fenced,
                false,
                false);
    }

    /** A partition with replicas on 1, 2 and 3, in this order of preference. */
    public static PartitionState led(int leader, int leaderEpoch, Integer... isr) {
        return new PartitionState(
                List.of(new Replica(1, 4), new Replica(2, 4), new Replica(3, 4)),
                List.of(isr),
                List.of(),
                leader,
                leaderEpoch,
                leaderEpoch,
                leader,
                PartitionPlan.NONE);
    }
}
