package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicReader;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A stored read request resumes on a log that has other records at the offsets that it has read. */
@Tag("slow")
class DivergedLogsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String DIVERGED = "events-0 was truncated to offset 1";
    private static final ReadRequest ALL =
            ReadRequest.newBuilder().setTopic("events").setStopAtEnd(true).build();

    private record Read(List<String> values, ReadRequest next) {}

    @Test
    void readContinuesAfterACleanElectionAndFailsAfterAnUncleanOne() {
        try (var cluster = InProcessCluster.ofBrokers(2, 3).start()) {
            cluster.createTopic(new NewTopic("events", 1, 2).withConfigs(Map.of("min.insync.replicas", "1")));
            cluster.awaitFullIsr();
            send(cluster, "replicated");
            ReadRequest replicated = read(cluster, ALL).next();
            int stale = cluster.leader("events", 0);
            cluster.stop(stale);
            send(cluster, "lost");
            Read lost = read(cluster, replicated);
            assertThat(lost.values()).containsExactly("lost");

            cluster.stop(stale == 2 ? 3 : 2);
            cluster.startInOrder(stale);
            Await.until("the stale replica leads", TIMEOUT, () -> {
                cluster.admin().electLeaders(ElectionKind.UNCLEAN, List.of(new TopicPartition("events", 0)));
                return cluster.partition("events", 0).leader() == stale;
            });
            send(cluster, "new"); // the log ends at the reader's offset again

            assertThatThrownBy(() -> read(cluster, lost.next())).hasMessageContaining(DIVERGED);
            assertThat(read(cluster, lost.next().toBuilder().putOffsets(0, 1).build())
                            .values())
                    .containsExactly("new");
        }
    }

    @Test
    void readThatIsAheadOfTheCopyFailsAfterAForcedPromotion() {
        try (var source = InProcessCluster.ofNodes(1).start();
                var standby = InProcessCluster.ofNodes(1).start()) {
            source.createTopic(new NewTopic("events", 1, 1));
            send(source, "copied");
            ReadRequest copied = read(source, ALL).next();
            var settings = MirrorSettings.newBuilder().setSourceBootstrapServers(source.address(1));
            standby.admin().mirrors().createMirror("source", settings.build());
            standby.awaitLeader("events", 0);
            Await.until(
                    "the record is copied",
                    TIMEOUT,
                    () -> !read(standby, ALL).values().isEmpty());
            ReadRequest onCopy = read(standby, ALL).next();
            standby.stop(1);
            send(source, "lost");
            ReadRequest ahead = read(source, copied).next();
            source.stop(1);

            standby.start().admin().mirrors().promoteMirror("source", "", true);
            send(standby, "new 1");
            send(standby, "new 2");

            assertThatThrownBy(() -> read(standby, ahead)).hasMessageContaining("recreated");
            assertThatThrownBy(() -> read(standby, withoutTopicId(ahead))).hasMessageContaining(DIVERGED);
            assertThat(read(standby, withoutTopicId(copied)).values()).containsExactly("new 1", "new 2");
            assertThat(read(standby, onCopy).values()).containsExactly("new 1", "new 2");
        }
    }

    private static ReadRequest withoutTopicId(ReadRequest request) {
        return request.toBuilder().clearTopicId().build();
    }

    private static void send(InProcessCluster cluster, String value) {
        try (var producer = new Producer(cluster.config(Map.of()))) {
            producer.send(ProducerRecord.of("events", null, value)).join();
        }
    }

    private static Read read(InProcessCluster cluster, ReadRequest request) {
        List<String> values = new ArrayList<>();
        try (var reader = new TopicReader(cluster.config(Map.of()), request)) {
            while (!reader.isAtEnd()) {
                reader.poll(TIMEOUT)
                        .forEach(record -> values.add(record.getValue().toStringUtf8()));
            }
            return new Read(values, reader.nextRequest());
        }
    }
}
