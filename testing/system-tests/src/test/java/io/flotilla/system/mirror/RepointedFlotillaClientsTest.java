package io.flotilla.system.mirror;

import static io.flotilla.system.mirror.Failover.TIMEOUT;
import static io.flotilla.system.mirror.Failover.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLock;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Flotilla's own clients keep running, and bring the source's ids and tokens to the promoted cluster. */
@Tag("slow")
class RepointedFlotillaClientsTest {
    private final Failover failover = new Failover();

    @AfterEach
    void stopClusters() {
        failover.close();
    }

    @Test
    void javaProducerAndGroupMemberContinueAndAnAssignedConsumerFails() {
        try (var running = new Producer(failover.config());
                var member = new Consumer(failover.config("group.id", "billing", "auto.offset.reset", "earliest"));
                var assigned = new Consumer(failover.config("auto.offset.reset", "earliest"))) {
            running.send(ProducerRecord.of(TOPIC, null, "a")).join();
            member.subscribe(List.of(TOPIC));
            assigned.assign(List.of(new TopicPartition(TOPIC, 0)));
            readUntil(assigned, "a");
            readUntil(member, "a");
            member.commitSync();
            failover.awaitCopiedOffset("billing", 1);
            failover.address.cutOff();
            var pending = running.send(ProducerRecord.of(TOPIC, null, "pending"));
            failover.run();

            assertThatThrownBy(pending::join).hasMessageContaining("UNKNOWN_TOPIC_ID");
            try (var fresh = new Producer(failover.config())) {
                fresh.send(ProducerRecord.of(TOPIC, null, "b")).join();
            }
            running.send(ProducerRecord.of(TOPIC, null, "c")).join();
            assertThat(readUntil(member, "c")).containsExactly("b", "c");
            assertThatThrownBy(() -> readUntil(assigned, "c")).hasMessageContaining("seek to a new offset");
        }
    }

    private static List<String> readUntil(Consumer consumer, String last) {
        List<String> values = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100))
                    .forEach(record ->
                            values.add(new String(Objects.requireNonNull(record.value()), StandardCharsets.UTF_8)));
            return values.contains(last) ? "" : last + " is not in " + values;
        });
        return values;
    }

    @Test
    void tokensReceiptsAndCursorsOfTheSourceAreRejected() throws Exception {
        try (var source = new GrpcBrokers(failover.source.address(1));
                var standby = new GrpcBrokers(failover.standby.address(1))) {
            var there = StreamServiceGrpc.newBlockingStub(source.channel(0));
            var here = StreamServiceGrpc.newBlockingStub(standby.channel(0));
            var publish = PublishRequest.newBuilder()
                    .setTopic(TOPIC)
                    .addRecords(StubQueue.record("a"))
                    .setSequence(0)
                    .setProducerToken(there.createProducerToken(CreateProducerTokenRequest.newBuilder()
                                    .setTopic(TOPIC)
                                    .build())
                            .getProducerToken())
                    .build();
            there.publish(publish);
            var receive = ReceiveRequest.newBuilder()
                    .setGroup("workers")
                    .addTopics(TOPIC)
                    .setMaxRecords(1)
                    .setWaitMs(20_000)
                    .build();
            String receipt = there.receive(receive).getRecords(0).getReceipt();
            String cursor = new ObjectMapper()
                    .readTree(readOverHttp(failover.source, ""))
                    .get("cursor")
                    .asText();
            failover.awaitCopied(1);
            failover.run();

            assertThatThrownBy(() -> here.publish(publish)).hasMessageContaining("create a token for this topic");
            assertThat(readOverHttp(failover.standby, "?cursor=" + cursor)).contains("start without one");
            var acknowledge = AcknowledgeRequest.newBuilder().setGroup("workers");
            for (String each :
                    List.of(receipt, here.receive(receive).getRecords(0).getReceipt())) {
                acknowledge
                        .addAcknowledgementsBuilder()
                        .setReceipt(each)
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
            }
            assertThat(here.acknowledge(acknowledge.build()).getResultsList())
                    .map(AcknowledgeResult::hasError)
                    .containsExactly(true, false);
        }
    }

    private static String readOverHttp(InProcessCluster cluster, String query) throws Exception {
        URI uri = URI.create("http://" + cluster.layout().http(1) + "/v1/topics/" + TOPIC + "/records" + query);
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    @Test
    void watchFromARevisionOfTheSourceFails() {
        try (var there = new Kv(failover.config());
                var here = new Kv(failover.standby.config(Map.of()))) {
            long revision = there.put("/rate", "1");
            here.put("/rate", "2");
            here.put("/other", "3");

            assertThatThrownBy(() -> {
                        try (var watch = here.watch("/", true, OptionalLong.of(revision))) {
                            watch.poll(TIMEOUT);
                        }
                    })
                    .hasMessageContaining("use a revision that this cluster has returned");
        }
    }

    @Test
    void lockHolderOfTheSourceDoesNotShareTheLeaseOfItsSuccessor() {
        try (var running = new Kv(failover.config());
                var successor = new Kv(failover.standby.config(Map.of()))) {
            KvLock old = running.lock("/leader", running.lease(Duration.ofSeconds(45)));
            KvLock current = successor.lock("/leader", successor.lease(Duration.ofHours(1)));
            failover.write("a");
            failover.awaitCopied(1);
            failover.run();

            assertThat(old.lost()).succeedsWithin(TIMEOUT);
            assertThat(old.token()).isNotEqualTo(current.token());
            old.close();
            assertThat(successor.list("/leader")).hasSize(1);
        }
    }
}
