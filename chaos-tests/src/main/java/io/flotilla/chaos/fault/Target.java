package io.flotilla.chaos.fault;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.InternalTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;

/** The role of the node that a fault targets, resolved through the admin client at injection time. */
public enum Target {
    /** The leader of a random partition. */
    PARTITION_LEADER {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            List<PartitionDescription> partitions = Objects.requireNonNull(
                            admin.describeTopics(List.of(topic)).get(topic))
                    .partitions();
            PartitionDescription partition = partitions.get(random.nextInt(partitions.size()));
            return new Victim(
                    partition.leader(),
                    "leader of " + topic + "-" + partition.partition() + " in epoch " + partition.leaderEpoch());
        }
    },

    /** The leader of the metadata quorum. */
    ACTIVE_CONTROLLER {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            var quorum = admin.describeQuorum();
            return new Victim(quorum.leaderId(), "active controller in epoch " + quorum.leaderEpoch());
        }
    },

    /** The coordinator of the workload's consumer group. */
    GROUP_COORDINATOR {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            var group = admin.groups()
                    .describeConsumerGroups(List.of(topic + "-group"))
                    .get(0)
                    .orThrow();
            return new Victim(group.coordinator().brokerId(), "coordinator of " + group.group());
        }
    },
    /** The coordinator of one of the transfer workload's transactional ids. */
    TRANSACTION_COORDINATOR {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            String id = Workload.KAFKA_TRANSFER.transactionalId(topic, random.nextInt(2));
            return new Victim(coordinator(admin, InternalTopics.TRANSACTION_STATE, id), "coordinator of " + id);
        }
    },
    /** The coordinator of the share group of a stub workload. */
    SHARE_COORDINATOR {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            String group = (random.nextBoolean() ? Workload.QUEUE : Workload.ORDERED_QUEUE).shareGroup(topic);
            return new Victim(coordinator(admin, InternalTopics.CONSUMER_OFFSETS, group), "coordinator of " + group);
        }
    },
    /** The leader of the key-value store. */
    KV_LEADER {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            return new Victim(coordinator(admin, InternalTopics.KV, ""), "leader of the key-value store");
        }
    },
    /** A broker that coordinates neither of those groups. Every broker serves a worker of each. */
    SERVING_BROKER {
        @Override
        public Victim find(Admin admin, String topic, RandomGenerator random) {
            List<Integer> brokers =
                    new ArrayList<>(Health.epochs(admin.describeCluster()).keySet());
            for (Workload queue : List.of(Workload.QUEUE, Workload.ORDERED_QUEUE)) {
                brokers.remove(
                        Integer.valueOf(coordinator(admin, InternalTopics.CONSUMER_OFFSETS, queue.shareGroup(topic))));
            }
            return new Victim(brokers.get(random.nextInt(brokers.size())), "serving broker of two workers");
        }
    };

    /**
     * The node chosen for a fault.
     *
     * @param role why it was chosen
     */
    public record Victim(int node, String role) {
        /** Describes a fault of this node, which the other nodes must survive. */
        Mop.Fault fault(String name) {
            return new Mop.Fault(name, List.of(node), role, true);
        }
    }

    /** @throws io.flotilla.model.error.FlotillaException if a request fails */
    public abstract Victim find(Admin admin, String topic, RandomGenerator random);

    static int coordinator(Admin admin, String stateTopic, String id) {
        List<PartitionDescription> partitions = Objects.requireNonNull(
                        admin.describeTopics(List.of(stateTopic)).get(stateTopic))
                .partitions();
        return partitions.get(InternalTopic.partitionOf(id, partitions.size())).leader();
    }
}
