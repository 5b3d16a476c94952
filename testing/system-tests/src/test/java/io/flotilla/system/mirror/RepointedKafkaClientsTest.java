package io.flotilla.system.mirror;

import static io.flotilla.system.mirror.Failover.PARTITION;
import static io.flotilla.system.mirror.Failover.TOPIC;
import static io.flotilla.system.mirror.Failover.readUntil;
import static io.flotilla.system.mirror.Failover.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.proto.v1.InitProducerRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.TransactionalRequests;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java clients keep running, and bring the source's ids and epochs to the promoted cluster. */
@Tag("process")
class RepointedKafkaClientsTest {
    private static FourthRelease fourthRelease;

    @BeforeAll
    static void shareTheReleasedNodes(@TempDir Path folder) {
        fourthRelease = new FourthRelease(folder);
    }

    @Test
    void runningProducerAndNewOneLoseNothing() {
        try (var failover = new Failover();
                var running = failover.producer()) {
            send(running, "a", "b");
            failover.awaitCopied(2);
            failover.run();

            assertBothAreStored(failover, running);
        }
    }

    @Test
    void upgradedClusterStopsHandingOutItsSmallIds() throws Exception {
        try (var failover = fourthRelease.startFailover()) {
            for (var cluster : List.of(failover.source, failover.standby)) {
                try (var brokers = new GrpcBrokers(cluster.address(1))) {
                    assertThat(LogServiceGrpc.newBlockingStub(brokers.channel(0))
                                    .initProducer(InitProducerRequest.getDefaultInstance())
                                    .getProducerId())
                            .isEqualTo(1);
                }
            }
            try (var running = failover.producer()) {
                send(running, "a", "b");
                failover.awaitCopied(2);
                upgrade(failover.standby);
                failover.run();

                assertBothAreStored(failover, running);
            }
        }
    }

    private static void assertBothAreStored(Failover failover, KafkaProducer<String, String> running) {
        try (var fresh = failover.producer()) {
            send(fresh, "1", "2", "3", "4");
            send(running, "c", "d", "e");
            send(fresh, "5");
        }
        assertThat(failover.stored()).containsExactly("a", "b", "1", "2", "3", "4", "c", "d", "e", "5");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void smallIdThatTwoProducersHoldDropsOnlyRealDuplicates(boolean upgraded) throws Exception {
        try (var failover = fourthRelease.startFailover()) {
            failover.write("copied");
            failover.awaitCopied(1);
            if (upgraded) {
                upgrade(failover.standby);
            }
            assertThat(failover.run().contains("restart every client")).isEqualTo(!upgraded);
            if (upgraded) {
                failover.mirror("--delete");
            }

            try (var socket = failover.standby.connect(1)) {
                assertThat(produce(socket, 0, "first")).isEqualTo("NONE 1");
                assertThat(produce(socket, 1, "second")).isEqualTo("NONE 2");
                assertThat(produce(socket, 0, "first")).isEqualTo("NONE 1");
                assertThat(produce(socket, 1, "of another producer")).isEqualTo("OUT_OF_ORDER_SEQUENCE_NUMBER -1");
            }
        }
    }

    private static String produce(KafkaSocket socket, int sequence, String value) throws IOException {
        var records = MemoryRecords.withIdempotentRecords(
                Compression.NONE,
                1,
                (short) 0,
                sequence,
                new SimpleRecord(System.currentTimeMillis(), value.getBytes(StandardCharsets.UTF_8)));
        var result = socket.call(KafkaRequests.produce(TOPIC, -1, records), 9, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        return Errors.forCode(result.errorCode()) + " " + result.baseOffset();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionOfTheSourceFailsAndDoesNotCommitThatOfItsSuccessor(boolean usedBeforeUpgrade) throws Exception {
        try (var failover = usedBeforeUpgrade ? fourthRelease.startFailover() : new Failover();
                var running = failover.producer("transactional.id", "checkout")) {
            if (usedBeforeUpgrade) {
                for (var cluster : List.of(failover.source, failover.standby)) {
                    try (var earlier = failover.producer(
                            "transactional.id", "checkout", "bootstrap.servers", cluster.address(1))) {
                        earlier.initTransactions();
                    }
                }
                upgrade(failover.standby);
            }
            failover.write("copied");
            running.initTransactions();
            running.beginTransaction();
            send(running, "left behind");
            failover.awaitCopied(1);
            failover.run();

            try (var successor = failover.producer("transactional.id", "checkout")) {
                successor.initTransactions();
                successor.beginTransaction();
                send(successor, "aborted");
                assertThatThrownBy(running::commitTransaction)
                        .isInstanceOf(KafkaException.class)
                        .isNotInstanceOf(TimeoutException.class);
                successor.abortTransaction();
            }
            assertThat(failover.stored()).containsExactly("copied");
        }
    }

    @Test
    void consumerWithALowerLeaderEpochIsNotRewound() {
        try (var failover = new Failover();
                var consumer = failover.consumer()) {
            failover.write("a");
            failover.awaitCopied(1);
            raiseLeaderEpoch(failover.standby);
            failover.write("b", "c");
            failover.awaitCopied(3);
            consumer.assign(List.of(PARTITION));
            readUntil(consumer, "c");

            failover.address.pointAt(failover.standby); // too early
            try (var direct = failover.producer("bootstrap.servers", failover.source.address(1))) {
                send(direct, "d");
            }
            assertThat(readUntil(consumer, "d")).containsExactly("d");

            failover.run();
            failover.write("e");
            consumer.seek(PARTITION, new OffsetAndMetadata(4, Optional.of(0), ""));
            assertThat(readUntil(consumer, "e")).containsExactly("e");
        }
    }

    /** The second source is itself a promoted cluster, as in a fail back. */
    @Test
    void consumerWithAHigherLeaderEpochContinuesAtTheEndOfTheCopy() {
        try (var failover = new Failover();
                var consumer = failover.consumer("group.id", "billing")) {
            consumer.assign(List.of(PARTITION));
            failOverBehind(failover, consumer, 1);
            failover.replaceStandby();
            failover.awaitCopied(4);
            Await.until(
                    "the standby has seen the source's epoch",
                    Failover.TIMEOUT,
                    () -> failover.standby.awaitLeader(TOPIC, 0).leaderEpoch() > 0);
            failOverBehind(failover, consumer, 5);
        }
    }

    private static void failOverBehind(Failover failover, KafkaConsumer<String, String> consumer, long copiedEnd) {
        raiseLeaderEpoch(failover.source);
        failover.write("copied");
        failover.awaitCopied(copiedEnd);
        failover.mirror("--promote --force");
        failover.write("lost", "also lost");
        readUntil(consumer, "also lost");
        failover.address.destroy(failover.source);
        failover.address.pointAt(failover.standby);
        failover.write("1", "2", "3");
        consumer.commitSync(); // with the source's epoch

        assertThat(readUntil(consumer, "3")).containsExactly("1", "2", "3");
        try (var successor = failover.consumer("group.id", "billing")) {
            successor.assign(List.of(PARTITION));
            assertThat(readUntil(successor, "3")).containsExactly("1", "2", "3");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void groupMemberRejoinsAtTheCopiedOffset(String protocol) throws IOException {
        try (var failover = new Failover();
                var member = failover.consumer("group.id", "billing", "group.protocol", protocol)) {
            failover.write("a", "b");
            member.subscribe(List.of(TOPIC));
            readUntil(member, "b");
            member.commitSync();
            failover.awaitCopiedOffset("billing", 2);
            ConsumerGroupMetadata onSource = member.groupMetadata();
            failover.promote();

            // Before the repointing: with the consumer protocol, a background thread rejoins and races with any commit.
            assertThat(commitAs(onSource, failover.standby, 9)).containsExactly(Errors.UNKNOWN_MEMBER_ID);
            failover.address.pointAt(failover.standby);
            if (protocol.equals("classic")) { // rejoins only in poll
                assertThatThrownBy(() -> member.commitSync(Map.of(PARTITION, new OffsetAndMetadata(9))))
                        .isInstanceOf(CommitFailedException.class);
            }
            Await.until("the member rejoins", Failover.TIMEOUT, () -> {
                assertThat(member.poll(Duration.ofMillis(100))).isEmpty();
                return failover.standby.admin().groups().describeConsumerGroups(List.of("billing")).stream()
                        .anyMatch(group -> !group.members().isEmpty());
            });
            failover.write("c");
            assertThat(readUntil(member, "c")).containsExactly("c");
        }
    }

    private static List<Errors> commitAs(ConsumerGroupMetadata member, InProcessCluster cluster, long offset)
            throws IOException {
        var request = KafkaRequests.commit(member.groupId(), TOPIC, offset)
                .setMemberId(member.memberId())
                .setGenerationIdOrMemberEpoch(member.generationId());
        try (var socket = cluster.connect(1)) {
            return TransactionalRequests.errors(
                    TransactionalRequests.call(socket, request, 9, OffsetCommitResponseData.class));
        }
    }

    private static void raiseLeaderEpoch(InProcessCluster cluster) {
        int before = cluster.awaitLeader(TOPIC, 0).leaderEpoch();
        while (cluster.awaitLeader(TOPIC, 0).leaderEpoch() < before + 2) {
            cluster.stop(1);
            cluster.startInOrder(1);
        }
    }

    private static void upgrade(InProcessCluster cluster) {
        var result = InProcessCommand.run("features", cluster.address(1), "--upgrade");
        assertThat(result.code()).as(result.output()).isZero();
    }
}
