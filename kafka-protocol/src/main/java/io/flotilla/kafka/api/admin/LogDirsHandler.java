package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.ByTopic;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.ResponseEncoder;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.AlterReplicaLogDirsRequest;
import io.flotilla.proto.v1.BrokerLogDirs;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.LogDir;
import io.flotilla.proto.v1.LogDirReplica;
import io.flotilla.proto.v1.ReplicaLogDirResult;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Describes this broker's log directories, and moves replicas between them. */
public record LogDirsHandler(KafkaContext context, KafkaRequest request, CallContext caller, ResponseEncoder encoder) {
    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_LOG_DIRS -> describe(request.body(DescribeLogDirsRequestData.class));
            case ALTER_REPLICA_LOG_DIRS -> alter(request.body(AlterReplicaLogDirsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<ApiMessage> describe(DescribeLogDirsRequestData body) {
        Set<Map.Entry<String, Integer>> wanted = new HashSet<>();
        if (body.topics() != null) {
            body.topics()
                    .forEach(topic -> topic.partitions().forEach(index -> wanted.add(Map.entry(topic.topic(), index))));
        }
        Predicate<LogDirReplica> shown = replica -> body.topics() == null
                ? !replica.getTopic().isEmpty()
                : wanted.contains(Map.entry(replica.getTopic(), replica.getPartition()));
        return context.admin()
                .describeLogDirs(
                        DescribeLogDirsRequest.newBuilder()
                                .addBrokerIds(context.brokerId())
                                .addAllTopics(wanted.stream()
                                        .map(Map.Entry::getKey)
                                        .distinct()
                                        .toList())
                                .build(),
                        caller)
                .thenApply(found -> {
                    BrokerLogDirs own = found.getBrokers(0);
                    if (own.hasError()) {
                        throw KafkaErrors.of(own.getError()).exception();
                    }
                    boolean cordoned = context.image().brokerConfigs().cordons(context.brokerId());
                    var response = new DescribeLogDirsResponseData()
                            .setResults(own.getDirsList().stream()
                                    .map(dir -> described(dir, shown).setIsCordoned(cordoned))
                                    .toList());
                    return encoder.encode(
                            own.getDirsList().stream()
                                    .mapToInt(LogDir::getReplicasCount)
                                    .sum(),
                            response);
                });
    }

    private static DescribeLogDirsResult described(LogDir dir, Predicate<LogDirReplica> shown) {
        var result = new DescribeLogDirsResult()
                .setLogDir(dir.getPath())
                .setUsableBytes(dir.getFreeBytes())
                .setTotalBytes(dir.getTotalBytes() > 0 ? dir.getTotalBytes() : -1);
        if (!dir.getFailure().isEmpty()) {
            return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        }
        ByTopic.of(dir.getReplicasList().stream().filter(shown).toList(), LogDirReplica::getTopic)
                .forEach((topic, replicas) -> result.topics()
                        .add(new DescribeLogDirsTopic()
                                .setName(topic)
                                .setPartitions(replicas.stream()
                                        .map(replica -> new DescribeLogDirsPartition()
                                                .setPartitionIndex(replica.getPartition())
                                                .setPartitionSize(replica.getSizeBytes())
                                                .setOffsetLag(replica.getOffsetLag())
                                                .setIsFutureKey(replica.getIsFuture()))
                                        .toList())));
        return result;
    }

    private CompletionStage<AlterReplicaLogDirsResponseData> alter(AlterReplicaLogDirsRequestData body) {
        AlterReplicaLogDirsRequest.Builder alter = AlterReplicaLogDirsRequest.newBuilder();
        for (AlterReplicaLogDir dir : body.dirs()) {
            dir.topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(partition -> alter.addReplicasBuilder()
                                    .setTopic(topic.name())
                                    .setPartition(partition)
                                    .setBrokerId(context.brokerId())
                                    .setPath(dir.path())));
        }
        return context.admin().alterReplicaLogDirs(alter.build(), caller).thenApply(results -> {
            var response = new AlterReplicaLogDirsResponseData();
            ByTopic.of(results.getResultsList(), ReplicaLogDirResult::getTopic)
                    .forEach((topic, moves) -> response.results()
                            .add(new AlterReplicaLogDirTopicResult()
                                    .setTopicName(topic)
                                    .setPartitions(moves.stream()
                                            .map(move -> new AlterReplicaLogDirPartitionResult()
                                                    .setPartitionIndex(move.getPartition())
                                                    .setErrorCode(KafkaErrors.ofEntry(move.getError())
                                                            .error()
                                                            .code()))
                                            .toList())));
            return response;
        });
    }
}
