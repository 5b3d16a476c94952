package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The timestamp bound of Kafka 3, from server.properties and through Kafka's admin client. */
class TimestampDifferenceTest {
    private static final String KEY = "message.timestamp.difference.max.ms";
    private static final long HOUR_MS = 3_600_000;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("log." + KEY, "" + 2 * HOUR_MS));

    @Test
    void differenceBoundsEachSideThatHasNoLimitOfItsOwn() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.address(1), "enable.idempotence", false);
        try (var admin = Admin.create(config);
                var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            admin.createTopics(List.of(
                            new NewTopic("inherits", 1, (short) 1),
                            new NewTopic("own", 1, (short) 1).configs(Map.of(KEY, "" + 4 * HOUR_MS))))
                    .all()
                    .get();
            awaitAccepted(producer, "inherits", -1, 1);
            awaitAccepted(producer, "own", -3, -1, 1, 3);

            set(admin, ConfigResource.Type.TOPIC, "own", "message.timestamp.before.max.ms", 6);
            set(admin, ConfigResource.Type.TOPIC, "own", KEY, 2);
            awaitAccepted(producer, "own", -5, -3, -1, 1);

            set(admin, ConfigResource.Type.BROKER, "", "log." + KEY, 4);
            awaitAccepted(producer, "inherits", -3, -1, 1, 3);
        }
    }

    @Test
    void mirroredTopicAcceptsWhatItsSourceDid() throws Exception {
        try (var source = InProcessCluster.ofNodes(1).start();
                var admin = Admin.create(Map.of("bootstrap.servers", source.address(1)));
                var producer = new KafkaProducer<>(
                        Map.of("bootstrap.servers", CLUSTER.address(1), "enable.idempotence", false),
                        new StringSerializer(),
                        new StringSerializer())) {
            admin.createTopics(List.of(
                            new NewTopic("old-unlimited", 1, (short) 1),
                            new NewTopic("old-limited", 1, (short) 1).configs(Map.of(KEY, "" + 4 * HOUR_MS))))
                    .all()
                    .get();
            assertThat(mirrorFailure("--create --topics old-.* --source-bootstrap-server " + source.address(1)))
                    .isEmpty();
            Await.untilNoneMissing(Duration.ofSeconds(60), () -> mirrorFailure("--promote"));

            awaitAccepted(producer, "old-limited", -3, -1, 1, 3);
            awaitAccepted(producer, "old-unlimited", -5, -3, -1, 1, 3, 5);
        }
    }

    private static String mirrorFailure(String options) {
        InProcessCommand result =
                InProcessCommand.run("mirror", CLUSTER.address(1), ("--name old " + options).split(" "));
        return result.code() == 0 ? "" : result.output();
    }

    private static void set(Admin admin, ConfigResource.Type type, String name, String key, int hours)
            throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, "" + hours * HOUR_MS), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change)))
                .all()
                .get();
    }

    private static void awaitAccepted(KafkaProducer<String, String> producer, String topic, Integer... hours) {
        Await.untilNoneMissing(Duration.ofSeconds(30), () -> {
            List<Integer> accepted = Stream.of(-5, -3, -1, 1, 3, 5)
                    .filter(each -> accepts(producer, topic, each))
                    .toList();
            return accepted.equals(List.of(hours)) ? "" : topic + " accepts " + accepted;
        });
    }

    private static boolean accepts(KafkaProducer<String, String> producer, String topic, int hours) {
        var record = new ProducerRecord<>(topic, 0, new SystemClock().wallMs() + hours * HOUR_MS, "k", "v");
        Throwable failure = catchThrowable(() -> producer.send(record).get());
        if (failure != null) {
            assertThat(failure)
                    .hasCauseInstanceOf(InvalidTimestampException.class)
                    .hasMessageContaining(KEY);
        }
        return failure == null;
    }
}
