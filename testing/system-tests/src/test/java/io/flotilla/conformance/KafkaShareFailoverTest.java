package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ShareMemberDescription;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka's share consumer against three nodes. */
class KafkaShareFailoverTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3);

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final Map<String, Object> config =
            Map.of("bootstrap.servers", String.join(",", CLUSTER.address(1), CLUSTER.address(2), CLUSTER.address(3)));

    @Test
    void followerNamesTheLeader() throws IOException {
        CLUSTER.createTopic(new NewTopic("hinted", 1, 3));
        int leader = CLUSTER.leader("hinted", 0);
        try (KafkaSocket follower = CLUSTER.connect(leader % 3 + 1)) {
            Uuid id = follower.call(KafkaRequests.metadata("hinted"), 12, MetadataResponseData.class)
                    .topics()
                    .find("hinted")
                    .topicId();

            var response = follower.call(
                    new ShareRequests("hinted", "member", "hinted", id).fetch(0, 1), 2, ShareFetchResponseData.class);

            var partition = response.responses().find(id).partitions().get(0);
            assertThat(partition.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
            assertThat(partition.currentLeader().leaderId()).isEqualTo(leader);
            assertThat(response.nodeEndpoints())
                    .extracting(node -> node.host() + ":" + node.port())
                    .containsExactly(CLUSTER.address(leader));
        }
    }

    @Test
    void memberKeepsItsEpochAndGetsNoAcceptedRecordAgainWhenItsCoordinatorAndALeaderStop() throws Exception {
        CLUSTER.createOffsetsTopic();
        CLUSTER.createTopic(new NewTopic("jobs", 3, 3));
        CLUSTER.admin()
                .alterConfigs(Map.of(
                        ConfigResource.group("workers"),
                        List.of(ConfigChange.set("share.auto.offset.reset", "earliest"))));
        CLUSTER.awaitFullIsr();
        int coordinator = CLUSTER.leader("__consumer_offsets", 0);
        assertThat(IntStream.range(0, 3).map(partition -> CLUSTER.leader("jobs", partition)))
                .contains(coordinator);
        Map<String, Object> member = new HashMap<>(config);
        member.put("group.id", "workers");
        try (var consumer = new KafkaShareConsumer<>(member, new StringDeserializer(), new StringDeserializer());
                Admin admin = Admin.create(config)) {
            consumer.subscribe(List.of("jobs"));
            sendAndAccept(consumer, "before");
            List<Integer> epochs = memberEpochs(admin);

            CLUSTER.stop(coordinator);
            try {
                sendAndAccept(consumer, "after");
                Await.until(
                        "the member is readmitted",
                        TIMEOUT,
                        () -> !memberEpochs(admin).isEmpty());
                assertThat(memberEpochs(admin)).isEqualTo(epochs);
            } finally {
                CLUSTER.startInOrder(coordinator);
            }
        }
    }

    private void sendAndAccept(KafkaShareConsumer<String, String> consumer, String prefix) {
        List<String> sent = IntStream.range(0, 90).mapToObj(i -> prefix + i).toList();
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < sent.size(); i++) {
                var unused = producer.send(new ProducerRecord<>("jobs", i % 3, null, sent.get(i)));
            }
        }
        List<String> received = new ArrayList<>();
        Await.until("all records arrive", TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(record.value()));
            assertThat(consumer.commitSync().values()).allMatch(Optional::isEmpty);
            return received.size() >= sent.size();
        });
        assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
    }

    private static List<Integer> memberEpochs(Admin admin) {
        return admin
                .describeShareGroups(List.of("workers"))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get("workers")
                .members()
                .stream()
                .map(ShareMemberDescription::memberEpoch)
                .toList();
    }
}
