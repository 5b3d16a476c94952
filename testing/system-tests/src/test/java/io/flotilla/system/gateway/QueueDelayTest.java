package io.flotilla.system.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A record's own delay, from every kind of producer. */
@Timeout(120)
class QueueDelayTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("http.api.enable", "true");

    private static final String HEADER = "flotilla.delay.ms";
    private static final long MONTH_MS = Duration.ofDays(30).toMillis();

    private final String name = "jobs-" + UUID.randomUUID();
    private final Map<String, String> config = Map.of("bootstrap.servers", CLUSTER.bootstrapServers());
    private final QueueClient queue = new QueueClient(CLUSTER.bootstrapServers(), name);

    enum Sender {
        GRPC,
        HTTP,
        JAVA,
        CLI,
        KAFKA
    }

    @AfterEach
    void close() {
        queue.close();
    }

    @ParameterizedTest
    @EnumSource
    void jobArrivesAfterItsDelayAndPassesOneThatIsDueLater(Sender sender) throws Exception {
        CLUSTER.createTopic(name, 1);
        send(sender, "later", MONTH_MS);
        queue.expect();

        long sentMs = System.currentTimeMillis();
        send(sender, "soon", 200);

        assertThat(QueueClient.describe(receive())).containsExactly("soon#1");
        assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(sentMs + 200);
    }

    @Test
    void resultWithTheHeadersOfItsJobIsNotDelayedAgain() {
        CLUSTER.createTopic(name, 1);
        var trace = Header.newBuilder().setKey("trace").setValue(ByteString.copyFromUtf8("t"));
        queue.publish(Stream.of(QueueClient.record("job").addHeaders(trace).setDelayMs(50)));

        assertThat(StubQueue.headers(receive().getFirst().getRecord())).containsExactly("trace=t");
    }

    @Test
    void invalidDelayIsNamedAndNothingIsStored() throws Exception {
        CLUSTER.createTopic(name, 1);
        var words = Header.newBuilder().setKey(HEADER).setValue(ByteString.copyFromUtf8("5 s"));

        assertThat(publishError(QueueClient.record("j").setDelayMs(-1))).contains("record 1", "-1 ms", "10 years");
        assertThat(publishError(QueueClient.record("j").addHeaders(words))).contains("record 1", "'5 s'");
        assertThat(post("j", Long.MAX_VALUE).body()).contains("delay_ms", "315360000000");
        assertThat(consoleProducer("j", -1).output()).contains("--delay-ms: the delay is -1 ms");
        assertThatThrownBy(() -> send(Sender.JAVA, "j", Long.MAX_VALUE)).hasMessageContaining("10 years");
        assertThatThrownBy(() -> sendWithKafka("j", Longs.toByteArray(255)))
                .hasCauseInstanceOf(InvalidRecordException.class)
                .hasMessageContainingAll("0x00000000000000ff", "decimal text");
        queue.expect();
    }

    @Test
    void neitherItsOwnNorTheQueuesDelayAppliesToADeadLetterOrARedrivenJob() {
        try (var admin = new Admin(config)) {
            admin.queues().createQueue(name, 1, 1, Map.of("share.delivery.delay.ms", Long.toString(MONTH_MS)));
            queue.publish(Stream.of(
                    QueueClient.record("later"), QueueClient.record("soon").setDelayMs(50)));
            queue.acknowledge(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT, receive());
            Await.until(
                    "a dead letter",
                    StubQueue.TIMEOUT,
                    () -> admin.queues().describeQueue(name).deadLetters().orElse(0) == 1);

            assertThat(admin.queues().redriveQueue(name)).isEqualTo(1);

            long offset = queue.expect("soon#1").getFirst().getRecord().getOffset();
            var read = ReadRequest.newBuilder()
                    .setTopic(name)
                    .putOffsets(0, offset)
                    .setStopAtEnd(true);
            assertThat(Lists.newArrayList(queue.stubs.streams().read(read.build())))
                    .flatExtracting(ReadResponse::getRecordsList)
                    .flatExtracting(StubQueue::headers)
                    .containsExactly(HEADER + "=0");
        }
    }

    private List<ReceivedRecord> receive() {
        return queue.receive(queue.request().setWaitMs(QueueClient.WAIT_MS));
    }

    private void send(Sender sender, String value, long delayMs) throws Exception {
        switch (sender) {
            case GRPC -> queue.publish(Stream.of(QueueClient.record(value).setDelayMs(delayMs)));
            case HTTP -> assertThat(post(value, delayMs).statusCode()).isEqualTo(200);
            case JAVA -> {
                try (var producer = new Producer(config)) {
                    producer.send(ProducerRecord.of(name, null, value).withDelay(Duration.ofMillis(delayMs)))
                            .get();
                }
            }
            case CLI -> assertThat(consoleProducer(value, delayMs).output()).contains("sent 1 records");
            case KAFKA -> sendWithKafka(value, Long.toString(delayMs).getBytes(UTF_8));
        }
    }

    private String publishError(PublishRecord.Builder second) {
        var request = PublishRequest.newBuilder()
                .setTopic(name)
                .addRecords(QueueClient.record("valid"))
                .addRecords(second);
        return catchThrowable(() -> queue.stubs.streams().publish(request.build()))
                .getMessage();
    }

    private HttpResponse<String> post(String value, long delayMs) throws Exception {
        String body = "{\"records\":[{\"value\":\"" + value + "\",\"delay_ms\":" + delayMs + "}]}";
        var request = HttpRequest.newBuilder(
                        URI.create("http://" + CLUSTER.httpAddress(1) + "/v1/topics/" + name + "/records"))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private InProcessCommand consoleProducer(String value, long delayMs) {
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream(value.getBytes(UTF_8)));
        try {
            return InProcessCommand.run(
                    "console-producer", CLUSTER.bootstrapServers(), "--topic=" + name, "--delay-ms=" + delayMs);
        } finally {
            System.setIn(original);
        }
    }

    private void sendWithKafka(String value, byte[] delay) throws Exception {
        Map<String, Object> compressed =
                Map.of("bootstrap.servers", CLUSTER.bootstrapServers(), "compression.type", "gzip");
        try (var producer = new KafkaProducer<>(compressed, new StringSerializer(), new StringSerializer())) {
            var record = new org.apache.kafka.clients.producer.ProducerRecord<String, String>(name, value);
            record.headers().add(HEADER, delay);
            producer.send(record).get();
        }
    }
}
