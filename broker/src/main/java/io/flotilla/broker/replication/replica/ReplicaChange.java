package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.PartitionId;

/** The effect of a metadata change on one local replica. */
public sealed interface ReplicaChange {
    PartitionId id();

    /** The role of a replica in its partition's current leader epoch. */
    sealed interface Role extends ReplicaChange {
        LocalPartition partition();

        /** Returns this role with a newer partition state of the same leader epoch. */
        Role withPartition(LocalPartition updated);

        @Override
        default PartitionId id() {
            return partition().id();
        }
    }

    /** Become the leader in a leader epoch that this broker does not lead yet. */
    record BecomeLeader(LocalPartition partition) implements Role {
        @Override
        public BecomeLeader withPartition(LocalPartition updated) {
            return new BecomeLeader(updated);
        }
    }

    /** Become a follower in this leader epoch and start a new fetch from the leader. */
    record BecomeFollower(LocalPartition partition, LeaderAddress leader) implements Role {
        @Override
        public BecomeFollower withPartition(LocalPartition updated) {
            return new BecomeFollower(updated, leader);
        }
    }

    /** Keep the log, but neither lead nor fetch: there is no leader to follow. */
    record AwaitLeader(LocalPartition partition) implements Role {
        @Override
        public AwaitLeader withPartition(LocalPartition updated) {
            return new AwaitLeader(updated);
        }
    }

    /** Keep the role and its epoch; the rest of the state or the topic's settings changed. */
    record Update(LocalPartition partition) implements ReplicaChange {
        @Override
        public PartitionId id() {
            return partition.id();
        }
    }

    /** Stop the replica and delete its log: the topic was deleted or the assignment ended (R8). */
    record Remove(PartitionId id) implements ReplicaChange {}

    /** Stop the replica but keep its log: a metadata recovery after quorum loss dropped its assignment. */
    record Abandon(PartitionId id) implements ReplicaChange {}
}
