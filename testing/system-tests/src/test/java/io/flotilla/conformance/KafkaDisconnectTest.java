package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A member commits and leaves even if it disconnects while those requests wait behind another. */
class KafkaDisconnectTest {
    private static final String TOPIC = "orders";

    /** Shorter than every session timeout, so that no member leaves by expiring. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "group.initial.rebalance.delay.ms", "0",
                    "group.consumer.session.timeout.ms", "60000",
                    "group.share.session.timeout.ms", "60000"));

    private static Admin admin;

    @BeforeAll
    static void loadTheCoordinator() throws Exception {
        CLUSTER.createTopic(new NewTopic(TOPIC, 1, 1));
        admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.address(1)));
        admin.listConsumerGroupOffsets("any").all().get();
    }

    @AfterAll
    static void closeAdmin() {
        admin.close();
    }

    @Test
    void aClassicMemberCommitsAndThenLeaves() throws Exception {
        var join = new JoinGroupRequestData()
                .setGroupId("classic")
                .setProtocolType("test")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("any"));
        var joined = call(join, 3, JoinGroupResponseData.class);
        var sync = new SyncGroupRequestData()
                .setGroupId("classic")
                .setMemberId(joined.memberId())
                .setGenerationId(joined.generationId());
        assertThat(call(sync, 3, SyncGroupResponseData.class).errorCode()).isZero();
        var leave = new LeaveGroupRequestData().setGroupId("classic").setMemberId(joined.memberId());

        // The second commit would start late, and could overwrite one from the client's next connection.
        sendAndDisconnect(
                commit("classic", joined.memberId(), joined.generationId(), 7),
                commit("classic", joined.memberId(), joined.generationId(), 8),
                KafkaSocket.frame(leave, 2, 3));

        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(admin.describeClassicGroups(List.of("classic"))
                                .all()
                                .get()
                                .get("classic")
                                .members())
                        .isEmpty());
        assertThat(committed("classic")).isEqualTo(7);
    }

    @Test
    void aConsumerMemberCommitsAndThenLeaves() throws Exception {
        var heartbeat = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("consumer")
                .setMemberId(Uuid.randomUuid().toString())
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of(TOPIC))
                .setTopicPartitions(List.of());
        var joined = call(heartbeat, 1, ConsumerGroupHeartbeatResponseData.class);
        assertThat(joined.errorCode()).isZero();

        sendAndDisconnect(
                commit("consumer", joined.memberId(), joined.memberEpoch(), 7),
                KafkaSocket.frame(heartbeat.setMemberEpoch(-1), 1, 3));

        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(admin.describeConsumerGroups(List.of("consumer"))
                                .all()
                                .get()
                                .get("consumer")
                                .members())
                        .isEmpty());
        assertThat(committed("consumer")).isEqualTo(7);
    }

    @Test
    void aShareMemberLeaves() throws IOException {
        var heartbeat = new ShareGroupHeartbeatRequestData()
                .setGroupId("share")
                .setMemberId(Uuid.randomUuid().toString())
                .setSubscribedTopicNames(List.of(TOPIC));
        assertThat(call(heartbeat, 1, ShareGroupHeartbeatResponseData.class).errorCode())
                .isZero();

        sendAndDisconnect(KafkaSocket.frame(heartbeat.setMemberEpoch(-1), 1, 2));

        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(admin.describeShareGroups(List.of("share"))
                                .all()
                                .get()
                                .get("share")
                                .members())
                        .isEmpty());
    }

    /** A fetch of the empty topic keeps the requests waiting until the connection has closed. */
    private static void sendAndDisconnect(byte[]... requests) throws IOException {
        var frames = new ByteArrayOutputStream();
        frames.writeBytes(KafkaSocket.frame(
                KafkaRequests.fetch(TOPIC, Uuid.ZERO_UUID, 0).setMinBytes(1).setMaxWaitMs(5_000), 12, 1));
        List.of(requests).forEach(frames::writeBytes);
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            socket.write(frames.toByteArray());
        }
    }

    private static byte[] commit(String group, String memberId, int epoch, long offset) {
        OffsetCommitRequestData commit = KafkaRequests.commit(group, TOPIC, offset);
        return KafkaSocket.frame(commit.setMemberId(memberId).setGenerationIdOrMemberEpoch(epoch), 9, 2);
    }

    private static long committed(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .get(new TopicPartition(TOPIC, 0))
                .offset();
    }

    private static <R extends ApiMessage> R call(ApiMessage request, int version, Class<R> type) throws IOException {
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            return socket.call(request, version, type);
        }
    }
}
