package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterReplicaLogDirsRequest;
import io.flotilla.proto.v1.AlterReplicaLogDirsResponse;
import io.flotilla.proto.v1.ReplicaLogDir;
import io.flotilla.proto.v1.ReplicaLogDirResult;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Describes log directories and moves replicas between them. Owned and closed by an {@link Admin}. Thread-safe. */
public final class LogDirAdmin {
    private final AdminCalls calls;

    LogDirAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /**
     * Returns the status, disk usage and logs of brokers' log directories.
     *
     * @param brokers the brokers to query; empty means all
     * @param topics the topics whose logs are listed; empty means all
     */
    public List<BrokerLogDirs> describe(Collection<Integer> brokers, Collection<String> topics) {
        return AdminMessages.logDirs(
                calls.call(AdminServiceGrpc.getDescribeLogDirsMethod(), AdminMessages.logDirsOf(brokers, topics)));
    }

    /**
     * Moves replicas between their broker's log directories while they stay online. Returns once the moves have
     * started; {@link #describe} reports progress. Each succeeds or fails independently; results are in replica order.
     *
     * @param paths each replica's destination, one of its broker's log.dirs; the current directory cancels an ongoing
     *     move
     */
    public List<OperationResult<TopicPartitionReplica>> alterReplicas(Map<TopicPartitionReplica, String> paths) {
        AlterReplicaLogDirsRequest.Builder request = AlterReplicaLogDirsRequest.newBuilder();
        new TreeMap<>(paths)
                .forEach((replica, path) -> request.addReplicas(ReplicaLogDir.newBuilder()
                        .setTopic(replica.partition().topic())
                        .setPartition(replica.partition().partition())
                        .setBrokerId(replica.brokerId())
                        .setPath(path)));
        AlterReplicaLogDirsResponse response =
                calls.call(AdminServiceGrpc.getAlterReplicaLogDirsMethod(), request.build());
        return response.getResultsList().stream().map(LogDirAdmin::result).toList();
    }

    private static OperationResult<TopicPartitionReplica> result(ReplicaLogDirResult message) {
        return new OperationResult<>(
                new TopicPartitionReplica(
                        new TopicPartition(message.getTopic(), message.getPartition()), message.getBrokerId()),
                message.hasError() ? Optional.of(Errors.ofMessage(message.getError())) : Optional.empty());
    }
}
