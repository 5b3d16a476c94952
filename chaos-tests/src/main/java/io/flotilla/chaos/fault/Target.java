package io.flotilla.chaos.fault;

import io.flotilla.broker.coordinator.runtime.InternalTopic;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.model.id.InternalTopics;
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
            String stateTopic = InternalTopics.TRANSACTION_STATE;
            List<PartitionDescription> partitions = Objects.requireNonNull(
                            admin.describeTopics(List.of(stateTopic)).get(stateTopic))
                    .partitions();
            return new Victim(
                    partitions
                            .get(InternalTopic.partitionOf(id, partitions.size()))
                            .leader(),
                    "coordinator of " + id);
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
}
