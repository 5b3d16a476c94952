package io.flotilla.system.tools;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.support.StubQueue.OPT_IN;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static io.flotilla.system.support.StubQueue.describe;
import static io.flotilla.system.support.StubQueue.headers;
import static io.flotilla.system.support.StubQueue.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RedriveResult;
import io.flotilla.client.ShareGroupAdmin;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** flotilla share-groups, and the admin calls behind it. The tool's broker is not the one that the consumers use. */
class ShareGroupToolsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3, Map.of("offsets.topic.num.partitions", "3", "transaction.state.log.num.partitions", "1"));

    @Test
    void poisonRecordIsRetriedWithBackOffDeadLetteredAndRedrivenOnce() {
        try (var queue = withDeadLetters("poison")) {
            queue.configure("share.delivery.count.limit", "3");
            queue.configure("share.retry.backoff.ms", "200");
            queue.publishTo("poison", record("p").addHeaders(header("trace", "t1")));
            shareGroups().alterShareGroupOffsets("bystander", Map.of(new TopicPartition("poison", 0), 1L));
            long notBeforeMs = 0;
            for (int attempt = 1; attempt <= 3; attempt++) {
                List<ReceivedRecord> received = queue.receive("poison", 20_000);
                assertThat(describe(received)).containsExactly("p#" + attempt);
                assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(notBeforeMs);
                notBeforeMs = System.currentTimeMillis() + (100L << attempt);
                assertThat(queue.acknowledge(received, ACKNOWLEDGE_TYPE_RELEASE, "no such user"))
                        .isEmpty();
            }
            assertThat(headers(queue.awaitDeadLetters(1).get(0)))
                    .startsWith(
                            "trace=t1",
                            "__dlq.errors.topic=poison",
                            "__dlq.errors.partition=0",
                            "__dlq.errors.offset=0",
                            "__dlq.errors.group=poison",
                            "__dlq.errors.delivery.count=3",
                            "__dlq.errors.message=delivery count limit reached: no such user");

            assertThat(succeed("--redrive --group poison"))
                    .containsPattern("poison-dead +0 +0 +1 +1 +1 +0 +0 +0")
                    .contains("nothing was changed");
            assertThat(queue.receive("poison")).isEmpty();
            assertThat(succeed("--redrive --group poison --execute --output json"))
                    .contains("\"reopened\" : 1", "\"nextOffset\" : 1");

            List<ReceivedRecord> redriven = queue.receive("poison");
            assertThat(describe(redriven)).containsExactly("p#1");
            assertThat(queue.receive("bystander")).isEmpty();
            assertThat(queue.acknowledge(redriven, ACKNOWLEDGE_TYPE_ACCEPT, "")).isEmpty();
            assertThat(succeed("--redrive --group poison --execute"))
                    .containsPattern("poison-dead +0 +1 +1 +1 +0 +0 +0 +0");
            assertThat(queue.receive("poison")).isEmpty();
        }
    }

    @Test
    void redriveContinuesWhereItStoppedAlsoAfterARestart() {
        try (var queue = withDeadLetters("many")) {
            queue.publish(IntStream.range(0, 1_500).mapToObj(Integer::toString).toArray(String[]::new));
            queue.finish(1_500, ACKNOWLEDGE_TYPE_REJECT);
            queue.awaitDeadLetters(1_500);
            assertThat(succeed("--redrive --group many --max-records 1200 --execute"))
                    .containsPattern(" 0 +1200 +1500 +1200 +0 ");

            int coordinator =
                    shareGroups().describeShareGroup("many").coordinator().brokerId();
            CLUSTER.stop(coordinator);
            CLUSTER.startInOrder(coordinator);
            CLUSTER.awaitFullIsr();

            assertThat(succeed("--redrive --group many --execute")).containsPattern(" 1200 +1500 +1500 +300 +0 ");
            assertThat(queue.state().depth()).hasValue(1_500);
            assertThat(succeed("--redrive --group many --from-offset 7 --max-records 2 --execute"))
                    .containsPattern(" 7 +9 +1500 +0 +2 ");
            assertThat(succeed("--redrive --group many")).containsPattern(" 1500 +1500 +1500 +0 +0 ");
        }
    }

    @Test
    void redriveReportsDeadLettersThatNameNoCommittedRecordOfTheGroup() {
        try (var queue = withDeadLetters("forged");
                var producer = new Producer(CLUSTER.config(Map.of("transactional.id", "forged")))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(ProducerRecord.of("forged", null, "aborted")).join();
            producer.abortTransaction();
            Await.until(
                    "the marker",
                    TIMEOUT,
                    () -> CLUSTER.admin()
                            .listOffsets(
                                    Map.of(new TopicPartition("forged", 0), io.flotilla.client.OffsetSpec.latest()))
                            .containsValue(2L));
            queue.publish("real");
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            queue.publishTo(
                    "forged-dead",
                    letter("forged", "forged", "0", "0"),
                    letter("forged", "forged", "0", "1"),
                    letter("forged", "forged", "0", "99"),
                    letter("forged", "forged", "0", "-1"),
                    letter("forged", "forged", "0", "x"),
                    letter("forged", "forged", "-1", "2"),
                    letter("forged", "absent", "0", "2"),
                    letter("forged", "forged-dead", "0", "0"),
                    letter("other", "forged", "0", "2"),
                    record("no headers"),
                    letter("forged", "forged", "0", "2").setValue(ByteString.copyFromUtf8("another")));

            assertThat(redrive("forged", 100))
                    .isEqualTo(new RedriveResult(0, 11, 11, 0, 4, List.of(0L, 1L, 2L, 5L, 6L, 7L, 10L)));
            assertThat(queue.receive("forged")).isEmpty();

            queue.publishTo("forged-dead", letter("forged", "forged", "0", "2"), letter("forged", "forged", "0", "2"));
            assertThat(redrive("forged", 100)).isEqualTo(new RedriveResult(11, 13, 13, 1, 1, List.of()));
            assertThat(describe(queue.receive("forged"))).containsExactly("real#1");
            assertThatThrownBy(() -> redrive("forged", 1_001))
                    .hasMessageContaining("max_records is 1001; it must be at most 1000");
        }
    }

    @Test
    void redriveStopsAtADeletedRecordAndRepublishesItOnRequest() {
        try (var queue = withDeadLetters("gone")) {
            queue.publishTo("gone", record("a").addHeaders(header("trace", "t1")), record("b"), record("c"));
            queue.finish(3, ACKNOWLEDGE_TYPE_REJECT);
            queue.awaitDeadLetters(3);
            CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("gone", 0), 2L));

            Command stopped = run("--redrive --group gone --execute");
            assertThat(stopped.output()).contains("stopped at offset 0 of gone-dead-0", "--republish or --skip-gone");
            assertThat(stopped.code()).isOne();
            assertThat(succeed("--redrive --group gone --republish")).containsPattern(" 0 +3 +3 +1 +0 +2 +0");
            assertThat(queue.receive("gone")).isEmpty();

            assertThat(succeed("--redrive --group gone --republish --max-records 1 --execute"))
                    .containsPattern(" 0 +1 +3 +0 +0 +1 +1");
            List<ReceivedRecord> republished = queue.receive("gone", 20_000);
            assertThat(describe(republished)).containsExactly("a#1");
            assertThat(headers(republished.get(0).getRecord())).containsExactly("trace=t1");
            assertThat(succeed("--redrive --group gone --skip-gone --execute")).containsPattern(" 1 +3 +3 +1 +0 +1 +0");
            assertThat(describe(queue.receive("gone"))).containsExactly("c#1");
        }
    }

    @Test
    void redriveDoesNotRunTheRecordsOfARecreatedTopic() {
        try (var queue = withDeadLetters("again")) {
            queue.publish("failed");
            queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            queue.awaitDeadLetters(1);
            CLUSTER.admin().deleteTopics(List.of("again"));
            assertThat(run("--redrive --group again --execute").code()).isOne();

            CLUSTER.createTopic(new NewTopic("again", 1, 1));
            queue.configure("share.delivery.count.limit", "4"); // every broker then knows the new topic
            queue.publish("done");
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            assertThat(run("--redrive --group again --execute").code()).isOne();

            succeed("--redrive --group again --republish --execute");
            assertThat(describe(queue.receive("again", 20_000))).containsExactly("failed#1");
        }
    }

    @Test
    void redriveSkipsWhatAResetHasDeliveredAgain() {
        try (var queue = withDeadLetters("rewound")) {
            queue.publish("failed", "done later");
            queue.finish(2, ACKNOWLEDGE_TYPE_REJECT);
            queue.awaitDeadLetters(2);
            succeed("--reset-offsets --group rewound --topic rewound --to-offset 1 --execute");
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);

            succeed("--redrive --group rewound --execute");

            assertThat(describe(queue.receive("rewound"))).containsExactly("failed#1");
        }
    }

    @Test
    void republishStopsAtADeadLetterWithoutACopy() {
        try (var queue = withDeadLetters("bare")) {
            queue.configure("errors.deadletterqueue.copy.record.enable", "false");
            queue.publish("a");
            queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            queue.awaitDeadLetters(1);
            CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("bare", 0), 1L));

            Command stopped = run("--redrive --group bare --republish --execute");

            assertThat(stopped.output()).contains("stopped at offset 0 of bare-dead-0", "no copy");
            assertThat(stopped.code()).isOne();
        }
    }

    @Test
    void lagCountsUnfinishedAndUnscannedRecords() {
        try (var queue = new StubQueue(CLUSTER, "depth")) {
            queue.configure("share.retry.backoff.ms", "600000");
            queue.publish("locked", "accepted", "waiting");
            List<ReceivedRecord> held = queue.receive("depth", 20_000);
            queue.acknowledge(held.subList(1, 2), ACKNOWLEDGE_TYPE_ACCEPT, "");
            queue.acknowledge(held.subList(2, 3), ACKNOWLEDGE_TYPE_RELEASE, "");
            queue.publish("unscanned", "unscanned");

            assertThat(succeed("--describe --group depth"))
                    .containsPattern(
                            "GROUP +TOPIC +PARTITION +START-OFFSET +LAG +LAG-SECONDS +LOCKED +WAITING +DEAD-LETTERING")
                    .containsPattern("depth +depth +0 +0 +4 +[0-9.]+ +1 +1 +0");
            assertThat(queue.state().oldestAgeMs().orElseThrow()).isPositive();
            assertThat(succeed("--describe --all-groups --output json")).contains("\"lag\" : 4", "\"lost\" : 0");
            assertThat(succeed("--describe --group depth --state")).containsPattern("depth +\\S+:\\d+ +\\d +Empty +0");
            assertThat(succeed("--list").lines()).contains("depth");
            assertThat(succeed("--list --state stable")).doesNotContain("depth");
            assertThat(CLUSTER.admin().groups().listConsumerGroups(List.of()).groups())
                    .isEmpty();
        }
    }

    @Test
    void lagIncludesThePartitionsOfLeadersThatNoWorkerHasAsked() {
        try (var queue = new StubQueue(CLUSTER, "wide")) {
            CLUSTER.admin().createPartitions(List.of(new NewPartitions("wide", 6)));
            queue.configure("share.delivery.count.limit", "4"); // every broker then knows the new partitions
            queue.publishTo(
                    "wide",
                    IntStream.range(0, 5_700)
                            .mapToObj(i -> record("job").setPartition(i % 6))
                            .toArray(PublishRecord.Builder[]::new));
            assertThat(queue.receive("wide", 20_000)).isNotEmpty();

            assertThat(succeed("--describe --group wide")
                            .lines()
                            .filter(line -> line.matches("wide +wide +\\d +0 +950 .*")))
                    .hasSize(6);
        }
    }

    @Test
    void resetAndDeletionTakeEffectAtOnce() {
        try (var queue = new StubQueue(CLUSTER, "moved")) {
            queue.publish("a", "b", "c");
            assertThat(succeed("--reset-offsets --group moved --topic moved --to-offset 2 --execute"))
                    .containsPattern("moved +moved +0 +2");
            List<ReceivedRecord> held = queue.receive("moved");
            assertThat(describe(held)).containsExactly("c#1");
            assertThat(succeed("--reset-offsets --group moved --all-topics --to-earliest"))
                    .contains("nothing was changed");
            assertThat(queue.receive("moved")).isEmpty();

            succeed("--reset-offsets --group moved --all-topics --shift-by -1 --execute");
            assertThat(describe(queue.receive("moved"))).containsExactly("b#1", "c#1");
            assertThat(queue.acknowledge(held, ACKNOWLEDGE_TYPE_ACCEPT, ""))
                    .singleElement()
                    .asString()
                    .contains("was reset");

            Command partly = run("--delete-offsets --group moved --topic moved --topic absent");
            assertThat(partly.output())
                    .containsPattern("moved +deleted")
                    .containsPattern("absent +UNKNOWN_TOPIC_OR_PARTITION");
            assertThat(partly.code()).isOne();
            assertThat(describe(queue.receive("moved"))).containsExactly("a#1", "b#1", "c#1");

            assertThat(succeed("--delete --group moved")).containsPattern("moved +deleted");
            assertThat(run("--describe --group moved"))
                    .matches(missing ->
                            missing.code() == 1 && missing.output().contains("there is no share group 'moved'"));
            assertThat(describe(queue.receive("moved"))).containsExactly("a#1", "b#1", "c#1");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --describe                                       | specify --group or --all-groups
            --redrive --all-groups                           | exactly one --group
            --redrive --group g --to-earliest                | no other option of --reset-offsets
            --redrive --group g --max-records 0              | it must be at least 1
            --redrive --group g --skip-gone                  | name the dead-letter topic with --topic
            --delete --group g --republish                   | require --redrive
            --delete-offsets --group g --topic t:0           | without partitions
            --list --state Asleep                            | is not one of Empty, Stable, Dead
            """)
    void invalidCommandNamesTheRemedy(String command, String message) {
        Command failed = run(command);

        assertThat(failed.output()).contains(message);
        assertThat(failed.code()).isPositive();
    }

    private static StubQueue withDeadLetters(String name) {
        var queue = new StubQueue(CLUSTER, name);
        queue.createDeadLetterTopic(Map.of(OPT_IN, "true"));
        return queue;
    }

    private static PublishRecord.Builder letter(String group, String topic, String partition, String offset) {
        return record("real")
                .addHeaders(header(DeadLetterHeaders.GROUP, group))
                .addHeaders(header(DeadLetterHeaders.TOPIC, topic))
                .addHeaders(header(DeadLetterHeaders.PARTITION, partition))
                .addHeaders(header(DeadLetterHeaders.OFFSET, offset));
    }

    private static Header.Builder header(String key, String value) {
        return Header.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
    }

    private static ShareGroupAdmin shareGroups() {
        return CLUSTER.admin().shareGroups();
    }

    private static RedriveResult redrive(String group, int maxRecords) {
        return shareGroups()
                .redrive(group, new TopicPartition(group + "-dead", 0), OptionalLong.empty(), maxRecords, false);
    }

    private static String succeed(String arguments) {
        Command command = run(arguments);
        assertThat(command.code()).as(command.output()).isZero();
        return command.output();
    }

    private static Command run(String arguments) {
        var output = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(("share-groups " + arguments + " --bootstrap-server " + CLUSTER.address(2)).split(" ", -1));
        return new Command(code, output.toString());
    }
}
