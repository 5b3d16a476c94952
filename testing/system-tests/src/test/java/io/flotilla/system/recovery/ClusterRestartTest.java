package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The whole cluster restarts. Until the quorum has a leader, the metadata of node 1 lacks a topic and a group. */
@Tag("slow")
class ClusterRestartTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> PATHS =
            List.of("/v1/topics/jobs", "/v1/topics/jobs/configs", "/v1/share-groups/workers", "/v1/users");

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(3, Map.of("controlled.shutdown.enable", "false", "http.api.enable", "true"));

    @Test
    void requestsFailAsRetriableUntilTheMetadataIsCurrentAndAWorkerContinues() throws IOException {
        CLUSTER.awaitVotersInSync();
        CLUSTER.stop(1);
        Await.until(
                "broker 1 is fenced",
                TIMEOUT,
                () -> CLUSTER.admin().describeCluster().brokers().stream()
                        .anyMatch(broker -> broker.id() == 1 && broker.fenced()));
        CLUSTER.createTopic(new NewTopic("jobs", 1, 2));
        try (var worker = new QueueConsumer(CLUSTER.config(Map.of("group.id", "workers")))) {
            worker.subscribe(List.of("jobs"));
            runJob(worker);
            CLUSTER.stop(2, 3);

            CLUSTER.node(1).start();
            assertThat(statuses()).containsOnly(503);
            assertUnavailable(CLUSTER.layout().client(1));
            assertUnavailable(CLUSTER.layout().internal(1)); // where other brokers forward requests
            try (var kafka = new KafkaSocket(CLUSTER.layout().client(1))) {
                assertThatThrownBy(() -> kafka.call(new MetadataRequestData(), 12, MetadataResponseData.class))
                        .isInstanceOf(IOException.class);
            }
            assertThat(Scrape.get(CLUSTER.layout().http(1), "/health/ready").status())
                    .isEqualTo(503);

            CLUSTER.node(2).start();
            CLUSTER.node(3).start();
            Await.until("node 1 serves", TIMEOUT, () -> {
                List<Integer> statuses = statuses();
                assertThat(statuses).doesNotContain(404);
                return statuses.stream().allMatch(status -> status == 200);
            });
            runJob(worker);
        }
    }

    private static List<Integer> statuses() {
        return PATHS.stream()
                .map(path -> Scrape.get(CLUSTER.layout().http(1), path).status())
                .toList();
    }

    private static void assertUnavailable(String address) {
        ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                .build();
        try {
            Throwable failure = catchThrowable(() -> LogServiceGrpc.newBlockingStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .listOffsets(ListOffsetsRequest.getDefaultInstance()));
            assertThat(failure).hasMessageContaining("has not caught up");
            assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        } finally {
            channel.shutdownNow();
        }
    }

    private static void runJob(QueueConsumer worker) {
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            producer.send(ProducerRecord.of("jobs", "key", "job")).join();
        }
        List<QueueRecord> jobs = worker.poll(TIMEOUT);
        assertThat(jobs).isNotEmpty();
        jobs.forEach(worker::acknowledge);
        worker.commitSync();
    }
}
