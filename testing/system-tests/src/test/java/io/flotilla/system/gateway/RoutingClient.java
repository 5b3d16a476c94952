package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.StubClient;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Publishes orders, works on the queues and groups that route them, and runs commands. The test closes it. */
final class RoutingClient implements AutoCloseable {
    final StubClient stubs;
    private final String broker;

    RoutingClient(String broker) {
        this.broker = broker;
        this.stubs = new StubClient(broker);
    }

    /** Of the form "eu-1", where "eu" becomes the header {@code region}. */
    static PublishRecord.Builder order(String value) {
        var record = PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
        record.addHeadersBuilder().setKey("region").setValue(ByteString.copyFromUtf8(value.split("-", 2)[0]));
        return record;
    }

    void publish(String topic, String... orders) {
        publish(topic, Stream.of(orders).map(RoutingClient::order));
    }

    void publish(String topic, Stream<PublishRecord.Builder> records) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        records.forEach(request::addRecords);
        assertThat(stubs.streams()
                        .withWaitForReady()
                        .publish(request.build())
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    static ReceiveRequest.Builder from(String... queues) {
        return ReceiveRequest.newBuilder().addAllQueues(List.of(queues));
    }

    /** Locks the available jobs of one partition, without waiting for any. */
    List<ReceivedRecord> poll(ReceiveRequest.Builder request) {
        return stubs.streams()
                .withWaitForReady()
                .receive(request.setMaxRecords(1_000)
                        .setLockMs(QueueClient.LONG_LOCK_MS)
                        .build())
                .getRecordsList();
    }

    /** Locks at least so many jobs. */
    List<ReceivedRecord> take(ReceiveRequest.Builder request, int count) {
        List<ReceivedRecord> jobs = new ArrayList<>();
        while (jobs.size() < count) {
            List<ReceivedRecord> more = poll(request.clone().setWaitMs(QueueClient.WAIT_MS));
            assertThat(more).as("jobs after %s", values(jobs)).isNotEmpty();
            jobs.addAll(more);
        }
        return jobs;
    }

    /** Takes and accepts at least so many jobs, and returns their values. */
    List<String> work(String queue, int count) {
        List<ReceivedRecord> jobs = take(from(queue), count);
        acknowledge("", ACKNOWLEDGE_TYPE_ACCEPT, jobs);
        return values(jobs);
    }

    void acknowledge(String group, AcknowledgeType type, List<ReceivedRecord> jobs) {
        var request = AcknowledgeRequest.newBuilder().setGroup(group);
        jobs.forEach(job -> request.addAcknowledgements(QueueClient.ack(job, type)));
        assertThat(stubs.streams().acknowledge(request.build()).getResultsList())
                .extracting(result -> result.getError().getMessage())
                .containsOnly("");
    }

    static List<String> values(List<ReceivedRecord> jobs) {
        return jobs.stream()
                .map(job -> job.getRecord().getValue().toStringUtf8())
                .toList();
    }

    KafkaShareConsumer<String, String> kafkaConsumer(String group, String... topics) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", broker, "group.id", group, "share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topics));
        return consumer;
    }

    /**
     * Returns the command's output.
     *
     * @param words are split at spaces, unlike the further arguments
     */
    String run(int expectedCode, String words, String... further) {
        var output = new StringWriter();
        String[] arguments = Stream.concat(
                        Stream.of((words + " --bootstrap-server " + broker).split(" ", -1)), Stream.of(further))
                .toArray(String[]::new);
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(arguments);
        assertThat(code).as(output.toString()).isEqualTo(expectedCode);
        return output.toString();
    }

    @Override
    public void close() {
        stubs.close();
    }
}
