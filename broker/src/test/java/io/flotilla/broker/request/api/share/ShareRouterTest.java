package io.flotilla.broker.request.api.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ShareRouterTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private final CompletableFuture<ShareResponse> call = new CompletableFuture<>();
    private MetadataImage image = withCoordinator(1);
    private final ShareRouter router = new ShareRouter(
            new InternalTopicCreator(InternalTopic.OFFSETS, null, null, () -> image, null, null),
            new CoordinatorLocator(InternalTopic.OFFSETS, () -> image, (broker, listener) -> ""),
            (broker, request, timeoutMs) -> call,
            () -> image,
            loop);

    @Test
    void callToASilentCoordinatorFailsOnceItIsReplaced() {
        var response = router.toCoordinator(ShareRequest.newBuilder().setGroup("workers"));
        loop.pass(3_000);
        image = withCoordinator(2);
        loop.pass(250);

        assertThat(response).isCompletedExceptionally();
        FlotillaError error = response.handle((done, failure) -> StatusErrors.ofFailure(failure))
                .join();
        assertThat(error.code().retriable()).isTrue();
        assertThat(error.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void callWaitsForASlowCoordinator() {
        var response = router.toCoordinator(ShareRequest.newBuilder().setGroup("workers"));
        loop.pass(4_000);
        call.complete(ShareResponse.getDefaultInstance());

        assertThat(response).isCompletedWithValue(ShareResponse.getDefaultInstance());
    }

    private static MetadataImage withCoordinator(int broker) {
        var state = new PartitionState(List.of(), List.of(), List.of(), broker, broker, broker, -1, PartitionPlan.NONE);
        return MetadataImage.EMPTY.withTopics(
                TopicsImage.EMPTY.with(TopicImage.empty(InternalTopic.OFFSETS.name(), new TopicId(new UUID(1, 1)))
                        .withPartition(0, state)));
    }
}
