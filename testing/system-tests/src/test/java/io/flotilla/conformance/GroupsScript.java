package io.flotilla.conformance;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Unusual offsets, ids and subscriptions that Kafka accepts, and the newest versions of the group APIs. */
final class GroupsScript extends KafkaScript {
    private static final String TOPIC = "groups-script";
    private static final int BY_NAME = 9;
    private static final int BY_ID = 10;

    private KafkaSocket socket;
    private Uuid topicId;

    GroupsScript() {
        super("groups");
    }

    @Override
    void run() throws Exception {
        topicId = admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1)))
                .topicId(TOPIC)
                .get();
        try (var connection = new KafkaSocket(bootstrap)) {
            socket = connection;
            Await.until(
                    "the broker knows the topic", TIMEOUT, () -> commit(offset("offsets", 0), BY_NAME) == Errors.NONE);
            offsets();
            topicIds();
            coordinators();
            consumers();
            anotherMembersPartition();
            classicMember();
        }
    }

    private void offsets() {
        for (long offset : List.of(5L, -2L, -1L, Long.MIN_VALUE)) {
            transcript.add("commit " + offset + ": " + commit(offset("offsets", offset), 5) + ", fetch "
                    + fetch("offsets", BY_NAME, topicId));
        }
        for (String group : List.of("", "g".repeat(1_000))) {
            transcript.add("group id of " + group.length() + " bytes: " + commit(offset(group, 7), BY_NAME) + ", fetch "
                    + fetch(group, BY_NAME, topicId));
            record("delete it", admin.deleteConsumerGroups(List.of(group)).all());
        }
        for (int chars : List.of(4_096, 4_097)) {
            OffsetCommitRequestData request = offset("offsets", 1);
            request.topics().get(0).partitions().get(0).setCommittedMetadata("é".repeat(chars));
            transcript.add("metadata of " + chars + " two-byte characters: " + commit(request, BY_NAME));
        }
    }

    private void topicIds() {
        for (Uuid id : List.of(topicId, new Uuid(1, 2), Uuid.ZERO_UUID)) {
            OffsetCommitRequestData request = offset("ids", 3);
            request.topics().get(0).setTopicId(id);
            transcript.add(
                    "topic id " + label(id) + ": " + commit(request, BY_ID) + ", fetch " + fetch("ids", BY_ID, id));
        }
        transcript.add("all offsets by id: " + fetch("ids", BY_ID, null));
        transcript.add("all offsets by name: " + fetch("ids", BY_NAME, null));
    }

    private void coordinators() {
        for (int version = 4; version <= 6; version++) {
            transcript.add("coordinator in version " + version + ": " + coordinator("ids", 0, version));
        }
        transcript.add("share coordinator in version 5: " + coordinator("ids", 2, 5));
    }

    private void consumers() {
        List<String> many = IntStream.range(0, 3_000).mapToObj(i -> "t" + i).toList();
        join("a long member id", request -> request.setMemberId("m".repeat(5_000)));
        join(
                "a long instance id and rack",
                request -> request.setInstanceId("i".repeat(5_000)).setRackId("r".repeat(5_000)));
        join("an invalid topic name", request -> request.setSubscribedTopicNames(List.of("a/b", "")));
        join("3,000 topics", request -> request.setSubscribedTopicNames(many));
        join("a long pattern", request -> request.setSubscribedTopicRegex(String.join("|", many.subList(0, 1_000))));
        join("an instance id", request -> request.setInstanceId("pod"));
        for (String instance : List.of("pod", "absent")) {
            var options = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove(instance)));
            record(
                    "remove instance " + instance,
                    admin.removeMembersFromConsumerGroup("joins", options).all());
        }
        record(
                "remove all members",
                admin.removeMembersFromConsumerGroup("joins", new RemoveMembersFromConsumerGroupOptions())
                        .all());
        record(
                "delete their group",
                admin.deleteConsumerGroups(List.of("joins")).all());
        var leave = new LeaveGroupRequestData()
                .setGroupId("joins")
                .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("m")));
        var left = call(leave, 5, LeaveGroupResponseData.class);
        transcript.add("leave a missing group: " + Errors.forCode(left.errorCode()) + " "
                + left.members().stream()
                        .map(each -> Errors.forCode(each.errorCode()))
                        .toList());
    }

    private void join(String what, Consumer<ConsumerGroupHeartbeatRequestData> change) {
        ConsumerGroupHeartbeatRequestData request = joining("joins", what, List.of());
        change.accept(request);
        transcript.add(
                "join with " + what + ": " + Errors.forCode(heartbeat(request).errorCode()));
    }

    private void anotherMembersPartition() {
        var owner = joining("owners", "owner", List.of(TOPIC));
        Await.until("the first member has the partition", TIMEOUT, () -> {
            var response = heartbeat(owner);
            owner.setMemberEpoch(response.memberEpoch());
            return response.assignment() != null
                    && !response.assignment().topicPartitions().isEmpty();
        });
        int epoch = heartbeat(joining("owners", "other", List.of())).memberEpoch();
        for (int ahead : List.of(0, 1)) {
            var request = offset("owners", 4).setMemberId("other").setGenerationIdOrMemberEpoch(epoch + ahead);
            transcript.add("commit another's partition, " + ahead + " epochs ahead: " + commit(request, BY_NAME));
        }
    }

    private void classicMember() {
        awaitCoordinator("protocols");
        var join = new JoinGroupRequestData()
                .setGroupId("protocols")
                .setGroupInstanceId("i".repeat(5_000))
                .setProtocolType("test")
                .setSessionTimeoutMs(30_000)
                .setRebalanceTimeoutMs(30_000);
        for (int i = 0; i < 100; i++) {
            join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName(i + "p".repeat(2_000)));
        }
        transcript.add("classic join with 100 protocols and long names: "
                + Errors.forCode(call(join, 9, JoinGroupResponseData.class).errorCode()));
    }

    private ConsumerGroupHeartbeatRequestData joining(String group, String member, List<String> topics) {
        awaitCoordinator(group);
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setRebalanceTimeoutMs(30_000)
                .setSubscribedTopicNames(topics)
                .setTopicPartitions(List.of());
    }

    private ConsumerGroupHeartbeatResponseData heartbeat(ConsumerGroupHeartbeatRequestData request) {
        return call(request, 1, ConsumerGroupHeartbeatResponseData.class);
    }

    private OffsetCommitRequestData offset(String group, long offset) {
        awaitCoordinator(group);
        return KafkaRequests.commit(group, TOPIC, offset);
    }

    private Errors commit(OffsetCommitRequestData request, int version) {
        var topic =
                call(request, version, OffsetCommitResponseData.class).topics().get(0);
        return topic.topicId().equals(request.topics().get(0).topicId())
                ? Errors.forCode(topic.partitions().get(0).errorCode())
                : Errors.INCONSISTENT_TOPIC_ID;
    }

    /** @param id null for all topics */
    private String fetch(String group, int version, Uuid id) {
        var topic = new OffsetFetchRequestData.OffsetFetchRequestTopics()
                .setName(TOPIC)
                .setTopicId(id)
                .setPartitionIndexes(List.of(0));
        var request = new OffsetFetchRequestData()
                .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId(group)
                        .setTopics(id == null ? null : List.of(topic))));
        var found =
                call(request, version, OffsetFetchResponseData.class).groups().get(0);
        return Errors.forCode(found.errorCode())
                + found.topics().stream()
                        .flatMap(each -> each.partitions().stream()
                                .map(partition -> " [" + (version < BY_ID ? each.name() : label(each.topicId())) + " "
                                        + Errors.forCode(partition.errorCode()) + " " + partition.committedOffset()
                                        + "]"))
                        .collect(Collectors.joining());
    }

    private String label(Uuid id) {
        return Map.of(topicId, "known", Uuid.ZERO_UUID, "zero").getOrDefault(id, "unknown");
    }

    private Errors coordinator(String key, int type, int version) {
        var request = KafkaRequests.findCoordinator(key, version).setKeyType((byte) type);
        return Errors.forCode(call(request, version, FindCoordinatorResponseData.class)
                .coordinators()
                .get(0)
                .errorCode());
    }

    private void awaitCoordinator(String group) {
        Await.until(
                "the coordinator has loaded",
                TIMEOUT,
                () -> coordinator(group, 0, 4) == Errors.NONE
                        && fetch(group, BY_NAME, null).startsWith("NONE"));
    }

    private <R extends ApiMessage> R call(ApiMessage request, int version, Class<R> type) {
        try {
            return socket.call(request, version, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
