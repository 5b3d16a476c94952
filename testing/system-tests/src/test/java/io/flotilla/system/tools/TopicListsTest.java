package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Options that select topics take lists and patterns, as in Kafka's tools. */
class TopicListsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(1, Map.of("group.initial.rebalance.delay.ms", "0"));

    @Test
    void topicsActsOnEachListedTopic() {
        create("a.1", "a-1", "a2", "a3");

        assertThat(run(0, "topics --list --topic a.1,a2")).contains("a.1", "a2").doesNotContain("a3");
        assertThat(run(0, "topics --describe --topic a\\d{1,2},absent"))
                .contains("a2", "a3", "no topic matches absent")
                .doesNotContain("a.1");
        assertThat(run(0, "topics --verify-replicas --topic a2,a3")).contains("Topic: a2", "Topic: a3");
        assertThat(run(0, "topics --alter --partitions 2 --topic a.1,a2")).contains("a.1 has 2", "a2 has 2");
        assertThat(run(1, "topics --alter --partitions 2 --topic a2,a3")).contains("INVALID_PARTITIONS", "a3 has 2");
        run(0, "topics --delete --topic a.1,a[23]");
        assertThat(CLUSTER.admin().listTopics()).contains("a-1").doesNotContain("a.1", "a2", "a3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--describe", "--delete", "--alter --partitions 2"})
    void selectionWithoutAMatchFailsUnlessIfExistsIsGiven(String action) {
        assertThat(run(1, "topics --topic x,y " + action)).contains("no topic matches x,y");
        run(0, "topics --if-exists --topic x,y " + action);
        run(0, "topics --if-exists --topic x " + action);
    }

    @Test
    void getOffsetsTakesListsAndPartitionsWithoutATopic() {
        create("b1", "b2", "b3");

        assertThat(run(0, "get-offsets --topic b1,b2")).isEqualTo("b1:0:0\nb2:0:0\n");
        assertThat(run(0, "get-offsets --topic-partitions :0,")).contains("b1:0:0", "b3:0:0");
    }

    @Test
    void consoleConsumerIncludesEachListedTopic() {
        create("c1", "c2");
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String topic : List.of("c1", "c2")) {
                producer.send(new ProducerRecord(topic, 0, null, null, new byte[1], List.of()))
                        .join();
            }
        }
        for (String group : List.of("", " --group g")) {
            assertThat(run(
                            0,
                            "console-consumer --include c1,c2 --from-beginning --max-messages 2 --timeout-ms 60000"
                                    + " --formatter NoOpMessageFormatter" + group))
                    .contains("total of 2 messages");
        }
        assertThat(run(1, "topics --delete --topic __.*")).contains("no topic matches");
    }

    private static void create(String... topics) {
        Stream.of(topics).forEach(topic -> CLUSTER.createTopic(new NewTopic(topic, 1, 1)));
    }

    private static String run(int code, String command) {
        String[] words = command.split(" ", 2);
        InProcessCommand result = InProcessCommand.run(words[0], CLUSTER.address(1), words[1].split(" "));
        assertThat(result.code()).as(result.output()).isEqualTo(code);
        return result.output();
    }
}
