package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.proto.v1.BrokerLogDirs;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.LogDirReplica;
import io.flotilla.proto.v1.OngoingReassignment;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.Topic;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Reports the sizes of topics and the progress of reassignments, from the brokers' log directories. */
final class SizeRoutes {
    private record ReplicaKey(String topic, int partition, int broker) {}

    /** The replicas of the brokers that responded. */
    private record Logs(Map<ReplicaKey, LogDirReplica> replicas) {
        Optional<LogDirReplica> find(String topic, int partition, int broker) {
            return Optional.ofNullable(replicas.get(new ReplicaKey(topic, partition, broker)));
        }

        Optional<LogDirReplica> leader(Topic topic, Partition partition) {
            return find(topic.getName(), partition.getIndex(), partition.getLeader());
        }
    }

    private SizeRoutes() {}

    static void topics(ApiCall call) {
        withLogs(
                call,
                List.of(),
                logs -> DescribeRoutes.describe(
                        call,
                        List.of(),
                        cluster -> call.respond(json -> {
                            json.writeArrayFieldStart("topics");
                            for (Topic topic : cluster.topics()) {
                                json.writeStartObject();
                                writeTotals(json, topic, logs);
                                json.writeEndObject();
                            }
                            json.writeEndArray();
                        })));
    }

    static void topic(ApiCall call) {
        DescribeRoutes.withTopic(
                call,
                topic -> withLogs(
                        call,
                        List.of(topic.getName()),
                        logs -> call.respond(json -> {
                            writeTotals(json, topic, logs);
                            json.writeArrayFieldStart("partitions");
                            for (LogDirReplica log : leaders(topic, logs)) {
                                json.writeStartObject();
                                json.writeNumberField("partition", log.getPartition());
                                json.writeNumberField("start_offset", startOffset(log));
                                json.writeNumberField("end_offset", log.getLogEndOffset());
                                json.writeNumberField("size_bytes", log.getSizeBytes());
                                writeRemoteBytes(json, List.of(log));
                                json.writeEndObject();
                            }
                            json.writeEndArray();
                        })));
    }

    private static List<LogDirReplica> leaders(Topic topic, Logs logs) {
        return topic.getPartitionsList().stream()
                .flatMap(partition -> logs.leader(topic, partition).stream())
                .toList();
    }

    private static void writeTotals(JsonGenerator json, Topic topic, Logs logs) throws IOException {
        List<LogDirReplica> leaders = leaders(topic, logs);
        json.writeStringField("name", topic.getName());
        json.writeNumberField(
                "records",
                leaders.stream()
                        .mapToLong(log -> log.getLogEndOffset() - startOffset(log))
                        .sum());
        json.writeNumberField(
                "size_bytes",
                leaders.stream().mapToLong(LogDirReplica::getSizeBytes).sum());
        writeRemoteBytes(json, leaders);
        json.writeBooleanField("complete", leaders.size() == topic.getPartitionsCount());
    }

    private static long startOffset(LogDirReplica log) {
        return log.getRemote().getSizeBytes() > 0 ? log.getRemote().getStartOffset() : log.getLogStartOffset();
    }

    private static void writeRemoteBytes(JsonGenerator json, List<LogDirReplica> logs) throws IOException {
        if (logs.stream().anyMatch(LogDirReplica::hasRemote)) {
            json.writeNumberField(
                    "remote_size_bytes",
                    logs.stream()
                            .mapToLong(log -> log.getRemote().getSizeBytes())
                            .sum());
        }
    }

    static void reassignments(ApiCall call) {
        var request =
                ListPartitionReassignmentsRequest.newBuilder().setMinRevision(1).build();
        call.execute(() ->
                call.then(call.backend().admin().listPartitionReassignments(request, call.lookup()), list -> {
                    List<OngoingReassignment> moves = list.getReassignmentsList();
                    if (moves.isEmpty()) {
                        respond(call, moves, new Logs(Map.of()));
                    } else {
                        List<String> topics = moves.stream()
                                .map(OngoingReassignment::getTopic)
                                .distinct()
                                .toList();
                        withLogs(call, topics, logs -> respond(call, moves, logs));
                    }
                }));
    }

    private static void respond(ApiCall call, List<OngoingReassignment> moves, Logs logs) {
        call.respond(json -> {
            json.writeArrayFieldStart("reassignments");
            for (OngoingReassignment move : moves) {
                json.writeStartObject();
                ProtoJson.writeFields(json, move);
                Optional<LogDirReplica> leader = logs.find(move.getTopic(), move.getPartition(), move.getLeader());
                if (leader.isPresent()) {
                    long size = leader.get().getSizeBytes();
                    json.writeNumberField("total_bytes", size * move.getAddingCount());
                    json.writeNumberField(
                            "copied_bytes",
                            move.getAddingList().stream()
                                    .flatMap(broker -> logs.find(move.getTopic(), move.getPartition(), broker).stream())
                                    .mapToLong(copy -> Math.min(size, copy.getSizeBytes()))
                                    .sum());
                }
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    /** @param topics empty for all */
    private static void withLogs(ApiCall call, List<String> topics, Consumer<Logs> next) {
        var request = DescribeLogDirsRequest.newBuilder().addAllTopics(topics).build();
        var caller = call.callerWithin(DescribeRoutes.PEER_TIMEOUT_MS);
        call.then(call.backend().admin().describeLogDirs(request, caller), response -> {
            Map<ReplicaKey, LogDirReplica> replicas = new HashMap<>();
            for (BrokerLogDirs broker : response.getBrokersList()) {
                broker.getDirsList().stream()
                        .flatMap(dir -> dir.getReplicasList().stream())
                        .filter(log -> !log.getIsFuture())
                        .forEach(log -> replicas.put(
                                new ReplicaKey(log.getTopic(), log.getPartition(), broker.getBrokerId()), log));
            }
            next.accept(new Logs(replicas));
        });
    }
}
