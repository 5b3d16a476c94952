package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Many share groups with backlogs, on a node that exits when its 512 MiB of heap run out. */
@Tag("process")
@Tag("slow")
class QueueMemoryTest {
    private static final int GROUPS = 30;
    private static final int PARTITIONS = 50;
    private static final int JOBS = 200_000;
    private static final int JOBS_PER_RETURN = 500;
    private static final int RETRIES_MAX = 5;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    private static final NodeProcess NODE = CLUSTER.node(1).withJvmOptions(List.of("-Xmx512m"));

    private final Set<String> accepted = ConcurrentHashMap.newKeySet();

    @Test
    void groupsThatReturnAtOnceToABacklogAllGetJobsAlsoAfterARestart() {
        CLUSTER.createOffsetsTopic();
        CLUSTER.createTopic("jobs", PARTITIONS, 1);
        try (var queue = new QueueClient(CLUSTER.client(1), "jobs")) {
            for (int group = 0; group < GROUPS; group++) { // loads every share partition
                assertThat(queue.receive(queue.request().setGroup("group-" + group)))
                        .isEmpty();
            }
            IntStream.range(0, PARTITIONS)
                    .forEach(partition -> queue.publish(IntStream.range(0, JOBS / PARTITIONS)
                            .mapToObj(i -> QueueClient.record("j").setPartition(partition))));
            returnAtOnce(queue);

            NODE.stop();
            NODE.start();
            CLUSTER.awaitNodeReady(1);
            returnAtOnce(queue);
        }
    }

    private void returnAtOnce(QueueClient queue) {
        var workers = CompletableFuture.allOf(IntStream.range(0, GROUPS)
                .mapToObj(group -> CompletableFuture.runAsync(
                        () -> work(queue, "group-" + group), task -> new Thread(task).start()))
                .toArray(CompletableFuture[]::new));
        Await.until("the workers are done", TIMEOUT, () -> workers.isDone() || !NODE.isRunning());

        assertThat(NODE.output().lines()).noneMatch(line -> line.contains("OutOfMemoryError"));
        assertThat(workers).isCompleted();
        Scrape metrics = Scrape.of(CLUSTER.http(1));
        assertThat(metrics.value("flotilla_share_partitions_bytes"))
                .isBetween(1.0, metrics.value("flotilla_share_partitions_limit_bytes"));
        assertThat(NODE.heapMibAfterCollection()).isLessThan(128);
    }

    private void work(QueueClient queue, String group) {
        int retries = 0;
        for (int done = 0; done < JOBS_PER_RETURN; ) {
            List<ReceivedRecord> jobs;
            try {
                jobs = queue.receive(queue.request().setGroup(group).setWaitMs(QueueClient.WAIT_MS));
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE || ++retries > RETRIES_MAX) {
                    throw e;
                }
                continue;
            }
            assertThat(jobs).as("the jobs for " + group).isNotEmpty();
            var accept = AcknowledgeRequest.newBuilder().setGroup(group);
            for (ReceivedRecord job : jobs) {
                String id = group + "/" + job.getRecord().getPartition() + "/"
                        + job.getRecord().getOffset();
                assertThat(accepted.add(id)).as(id + " is new").isTrue();
                accept.addAcknowledgementsBuilder().setReceipt(job.getReceipt());
            }
            assertThat(queue.stubs.streams().acknowledge(accept.build()).getResultsList())
                    .noneMatch(AcknowledgeResult::hasError);
            done += jobs.size();
        }
    }
}
