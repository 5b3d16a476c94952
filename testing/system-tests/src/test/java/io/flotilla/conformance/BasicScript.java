package io.flotilla.conformance;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** One good and a few bad requests for each of the common APIs. */
final class BasicScript extends KafkaScript {
    private static final TopicPartition FIRST = new TopicPartition("script", 0);
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "script");

    BasicScript() {
        super("basic");
    }

    @Override
    void run() throws Exception {
        topics();
        configs();
        records();
        groups();
        members();
        operations();
    }

    private void topics() {
        create("topic", new NewTopic("script", 2, (short) 1).configs(Map.of("retention.ms", "-1")));
        create("existing topic", new NewTopic("script", 1, (short) 1));
        create("invalid name", new NewTopic("a b", 1, (short) 1));
        create("no partitions", new NewTopic("bad", 0, (short) 1));
        create("too many replicas", new NewTopic("bad", 1, (short) 5));
        create("unknown broker", new NewTopic("bad", Map.of(0, List.of(9))));
        create("unknown config", new NewTopic("bad", 1, (short) 1).configs(Map.of("nonsense", "1")));
        create("invalid config", new NewTopic("bad", 1, (short) 1).configs(Map.of("retention.ms", "long")));
        create("tuning config", new NewTopic("tuned", 1, (short) 1).configs(Map.of("segment.index.bytes", "1048576")));
        record(
                "add partitions",
                admin.createPartitions(Map.of("script", NewPartitions.increaseTo(3)))
                        .all());
        record(
                "remove partitions",
                admin.createPartitions(Map.of("script", NewPartitions.increaseTo(1)))
                        .all());
        record("delete topic", admin.deleteTopics(List.of("tuned")).all());
        record("delete missing topic", admin.deleteTopics(List.of("missing")).all());
        record(
                "describe missing topic",
                admin.describeTopics(List.of("missing")).allTopicNames());
    }

    private void create(String what, NewTopic topic) {
        record("create " + what, admin.createTopics(List.of(topic)).numPartitions(topic.name()));
    }

    private void configs() {
        alter("segment.ms", "70000000", OpType.SET);
        alter("segment.ms", "soon", OpType.SET);
        alter("segment.ms", "1", OpType.APPEND);
        alter("nonsense", "1", OpType.SET);
        alter("cleanup.policy", "compact", OpType.APPEND);
        alter("cleanup.policy", "compact", OpType.SUBTRACT);
        alter("retention.ms", null, OpType.DELETE);
        Await.until("the last change is visible", TIMEOUT, () -> !overrides().contains("retention"));
        transcript.add("overrides: " + overrides());
        var missing = new ConfigResource(ConfigResource.Type.TOPIC, "missing");
        record(
                "configs of a missing topic",
                admin.describeConfigs(List.of(missing)).all());
    }

    private String overrides() {
        return admin
                .describeConfigs(List.of(TOPIC))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(TOPIC)
                .entries()
                .stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG && !entry.isReadOnly())
                .map(entry -> entry.name() + "=" + entry.value())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private void alter(String key, String value, OpType operation) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), operation);
        record(
                operation + " " + key + " " + value,
                admin.incrementalAlterConfigs(Map.of(TOPIC, List.of(change))).all());
    }

    private void records() throws Exception {
        admin.listOffsets(Map.of(FIRST, OffsetSpec.latest())).all().get();
        try (var socket = new KafkaSocket(bootstrap)) {
            produce(socket, "record", "script", -1, 10);
            produce(socket, "record with acks=1", "script", 1, 10);
            produce(socket, "with acks=2", "script", 2, 10);
            produce(socket, "too large", "script", -1, 2 << 20);
            produce(socket, "to a missing topic", "missing", -1, 10);
            Await.until("both are committed", TIMEOUT, () -> offset(OffsetSpec.latest()) == 2);
            for (long offset : List.of(0L, 2L, 3L, -1L)) {
                var fetched = socket.call(
                                KafkaRequests.fetch("script", Uuid.ZERO_UUID, offset), 12, FetchResponseData.class)
                        .responses()
                        .get(0)
                        .partitions()
                        .get(0);
                transcript.add("fetch at " + offset + ": " + Errors.forCode(fetched.errorCode()) + " "
                        + fetched.highWatermark());
            }
        }
        transcript.add("offset by time: " + offset(OffsetSpec.forTimestamp(1_000)) + " "
                + offset(OffsetSpec.forTimestamp(1_001)));
        for (long offset : List.of(1L, 9L)) {
            record(
                    "delete records before " + offset,
                    admin.deleteRecords(Map.of(FIRST, RecordsToDelete.beforeOffset(offset)))
                            .lowWatermarks()
                            .get(FIRST)
                            .thenApply(deleted -> deleted.lowWatermark()));
        }
    }

    private long offset(OffsetSpec spec) {
        return admin.listOffsets(Map.of(FIRST, spec))
                .partitionResult(FIRST)
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .offset();
    }

    private void produce(KafkaSocket socket, String what, String topic, int acks, int bytes) throws IOException {
        var request = KafkaRequests.produce(topic, acks, KafkaRequests.records(CompressionType.NONE, bytes));
        var result = socket.call(request, 11, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        transcript.add("produce " + what + ": " + Errors.forCode(result.errorCode()) + " " + result.baseOffset());
    }

    private void groups() {
        for (String protocol : List.of("classic", "consumer")) {
            Map<String, Object> config =
                    Map.of("bootstrap.servers", bootstrap, "group.id", protocol, "group.protocol", protocol);
            try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("script"));
                while (consumer.assignment().size() < 3) {
                    consumer.poll(Duration.ofMillis(50));
                }
                consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(2)));
                describe(protocol);
                record(
                        "delete an active group",
                        admin.deleteConsumerGroups(List.of(protocol)).all());
                record(
                        "commit from outside",
                        admin.alterConsumerGroupOffsets(protocol, Map.of(FIRST, new OffsetAndMetadata(1)))
                                .all());
                record(
                        "delete subscribed offsets",
                        admin.deleteConsumerGroupOffsets(protocol, Set.of(FIRST))
                                .all());
            }
            describe(protocol);
            record(
                    "delete offsets",
                    admin.deleteConsumerGroupOffsets(protocol, Set.of(FIRST)).all());
        }
        record(
                "list groups",
                admin.listGroups()
                        .all()
                        .thenApply(groups -> groups.stream()
                                .filter(group -> group.groupId().matches("classic|consumer"))
                                .map(group -> group.groupId() + " " + group.type() + " " + group.protocol() + " "
                                        + group.groupState())
                                .sorted()
                                .toList()));
        record(
                "delete groups",
                admin.deleteConsumerGroups(List.of("classic", "consumer")).all());
        record(
                "delete a missing group",
                admin.deleteConsumerGroups(List.of("classic")).all());
        describe("classic");
    }

    private void describe(String group) {
        record(
                "describe group " + group,
                admin.describeConsumerGroups(List.of(group))
                        .describedGroups()
                        .get(group)
                        .thenApply(found -> found.type() + " " + found.groupState() + " "
                                + found.members().stream()
                                        .map(member -> member.host() + " "
                                                + member.assignment()
                                                        .topicPartitions()
                                                        .size())
                                        .toList()));
    }

    /** Joins and leaves a classic group in every version, with metadata longer than the broker's array limit. */
    private void members() throws IOException {
        byte[] bytes = new byte[20_000];
        try (var socket = new KafkaSocket(bootstrap)) {
            for (int version = 0; version <= 9; version++) {
                var join = new JoinGroupRequestData()
                        .setGroupId("raw")
                        .setProtocolType("test")
                        .setRebalanceTimeoutMs(30_000);
                join.protocols()
                        .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                                .setName("p")
                                .setMetadata(bytes));
                List<Object> results = new ArrayList<>();
                results.add(
                        Errors.forCode(socket.call(join.setSessionTimeoutMs(1), version, JoinGroupResponseData.class)
                                .errorCode()));
                var joined = socket.call(join.setSessionTimeoutMs(30_000), version, JoinGroupResponseData.class);
                results.add(Errors.forCode(joined.errorCode()));
                String id = joined.memberId();
                int generation = socket.call(join.setMemberId(id), version, JoinGroupResponseData.class)
                        .generationId();
                var sync = new SyncGroupRequestData()
                        .setGroupId("raw")
                        .setMemberId(id)
                        .setGenerationId(generation)
                        .setProtocolType("test")
                        .setProtocolName("p");
                sync.assignments()
                        .add(new SyncGroupRequestData.SyncGroupRequestAssignment()
                                .setMemberId(id)
                                .setAssignment(bytes));
                results.add(generation);
                results.add(socket.call(sync, Math.min(version, 5), SyncGroupResponseData.class)
                        .assignment()
                        .length);
                var beat = new HeartbeatRequestData().setGroupId("raw").setMemberId(id);
                for (int sent : List.of(generation, generation + 1)) {
                    results.add(Errors.forCode(
                            socket.call(beat.setGenerationId(sent), Math.min(version, 4), HeartbeatResponseData.class)
                                    .errorCode()));
                }
                var leave = new LeaveGroupRequestData().setGroupId("raw");
                if (version < 3) {
                    leave.setMemberId(id);
                } else {
                    leave.members().add(new LeaveGroupRequestData.MemberIdentity().setMemberId(id));
                }
                results.add(Errors.forCode(socket.call(leave, Math.min(version, 5), LeaveGroupResponseData.class)
                        .errorCode()));
                results.add(Errors.forCode(socket.call(beat, Math.min(version, 4), HeartbeatResponseData.class)
                        .errorCode()));
                transcript.add("member of version " + version + ": " + results);
            }
        }
    }

    private void operations() {
        record(
                "elect",
                admin.electLeaders(ElectionType.PREFERRED, Set.of(FIRST))
                        .partitions()
                        .thenApply(errors -> errors.get(FIRST).map(Errors::forException)));
        for (List<Integer> replicas : List.of(List.of(1), List.of(9))) {
            record(
                    "reassign to " + replicas,
                    admin.alterPartitionReassignments(
                                    Map.of(FIRST, Optional.of(new NewPartitionReassignment(replicas))))
                            .all());
        }
        record(
                "cancel reassignment",
                admin.alterPartitionReassignments(Map.of(FIRST, Optional.empty()))
                        .all());
        record("list reassignments", admin.listPartitionReassignments().reassignments());
        record(
                "log dirs",
                admin.describeLogDirs(List.of(1))
                        .descriptions()
                        .get(1)
                        .thenApply(dirs -> dirs.values().stream()
                                .map(dir -> dir.replicaInfos().get(FIRST).size() > 0)
                                .toList()));
        record(
                "move to a missing dir",
                admin.alterReplicaLogDirs(Map.of(new TopicPartitionReplica("script", 0, 1), "/missing"))
                        .all());
        record("quorum leader", admin.describeMetadataQuorum().quorumInfo().thenApply(quorum -> quorum.leaderId()));
        record("ACLs", admin.describeAcls(AclBindingFilter.ANY).values());
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap),
                new StringSerializer(),
                new StringSerializer())) {
            transcript.add("partitions of an auto-created topic: "
                    + producer.partitionsFor("automatic").size());
        }
    }
}
