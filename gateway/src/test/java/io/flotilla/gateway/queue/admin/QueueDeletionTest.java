package io.flotilla.gateway.queue.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.QueueWorker;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The queue "jobs" is led by broker 1, and its source "orders" by broker 2. */
class QueueDeletionTest {
    private static final TopicImage JOBS = topic("jobs", 1);
    private static final MetadataImage IMAGE = MetadataImage.EMPTY
            .withTopics(MetadataImage.EMPTY.topics().with(JOBS).with(topic("orders", 2)))
            .withGroupConfigs("jobs", Map.of(QueueConfigs.SOURCE, "orders"))
            .withFeatureLevel(FeatureRange.BOUND_QUEUES);

    private final CompletableFuture<ShareResponse> fromSourceLeader = new CompletableFuture<>();

    @Test
    void workerThatNamesOnlyTheQueueAllowsTheDeletion() {
        lists(QueueWorker.newBuilder().setHost("10.0.0.7"));

        assertThat(checkWorkers()).isCompleted();
    }

    @Test
    void workerThatNamesTheSourcePreventsTheDeletionWhileItIsBusy() {
        lists(QueueWorker.newBuilder().setHost("10.0.0.7").setNamesSource(true).setLastRequestAgeMs(120_000));

        assertThat(checkWorkers()).isCompletedExceptionally();
        assertThat(checkWorkers().exceptionNow()).hasMessageContainingAll("a worker on 10.0.0.7", "after 180 s");
    }

    @Test
    void silentLeaderPreventsTheDeletion() {
        fromSourceLeader.completeExceptionally(FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "timed out")
                .exception());

        assertThat(checkWorkers()).isCompletedExceptionally();
        assertThat(checkWorkers().exceptionNow()).hasMessageContaining("broker 2 did not list the workers");
    }

    private void lists(QueueWorker.Builder worker) {
        var response = ShareResponse.newBuilder();
        response.getWorkersBuilder().addWorkers(worker);
        fromSourceLeader.complete(response.build());
    }

    @SuppressWarnings("NullAway") // the check needs only the leaders
    private CompletableFuture<Void> checkWorkers() {
        var router = new Router<ShareRequest, ShareResponse>(
                null,
                null,
                new InFlightCalls(() -> IMAGE),
                (broker, request, timeoutMs) -> broker == 2
                        ? fromSourceLeader
                        : CompletableFuture.completedFuture(ShareResponse.getDefaultInstance()));
        return new QueueDeletion(QueueCalls.of(() -> IMAGE, new ManualLoop(), router)).checkWorkers(JOBS);
    }

    private static TopicImage topic(String name, int leader) {
        return TopicImage.empty(name, new TopicId(new UUID(1, leader)))
                .withPartition(
                        0, new PartitionState(List.of(), List.of(), List.of(), leader, 0, 0, -1, PartitionPlan.NONE));
    }
}
