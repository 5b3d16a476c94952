package io.flotilla.broker.coordinator.routing;

import static io.flotilla.model.image.PartitionState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.StatusErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Key "0" is stored in partition 0, and key "1" in partition 1. Brokers respond only when the test says so. */
class RouterTest {
    private static final InternalTopic TOPIC = InternalTopic.TRANSACTION_STATE;
    private static final TopicId TOPIC_ID = new TopicId(new UUID(1, 1));

    private MetadataImage image =
            MetadataImage.EMPTY.withFeatureLevel(TOPIC.featureLevel()).withRevision(1);
    private int epoch;
    private Runnable duringSend = () -> {};
    private CompletableFuture<Boolean> creation = CompletableFuture.completedFuture(true);
    private final List<Sent> sent = new ArrayList<>();
    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private final Router<String, String> router = new Router<>(
            new CoordinatorLocator(TOPIC, () -> image, (broker, listener) -> ""),
            () -> creation,
            calls,
            (broker, request, timeoutMs) -> {
                var call = new Sent(broker, new CompletableFuture<>());
                sent.add(call);
                duringSend.run();
                return call.response();
            });

    private record Sent(int broker, CompletableFuture<String> response) {}

    @Test
    void callToASilentCoordinatorFailsOnceItIsReplaced() {
        elect(1, 1);
        var moved = router.toCoordinator("0", "");
        var bystander = router.toCoordinator("1", "");

        elect(2, 1);

        assertThat(error(moved).code().retriable()).isTrue();
        assertThat(error(moved).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(bystander).isNotDone();
        assertThat(sent).extracting(call -> call.response().isDone()).containsExactly(true, false);
    }

    @Test
    void callFailsOnceItsPartitionHasNoLeader() {
        elect(1);
        var response = router.toLeader(new PartitionId(TOPIC_ID, 0), "");

        elect(NO_LEADER);

        assertThat(error(response).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(error(router.toCoordinator("0", "")).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void moveBetweenLocatingAndRegisteringIsNotMissed() {
        elect(1);
        duringSend = () -> elect(2);

        assertThat(error(router.toCoordinator("0", "")).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void callSurvivesANewEpochOfItsLeaderAndTheDeletionOfItsTopic() {
        elect(1);
        var response = router.toLeader(new PartitionId(TOPIC_ID, 0), "");

        elect(1);
        publish(image.withTopics(TopicsImage.EMPTY));
        sent.get(0).response().complete("done");

        assertThat(response).isCompletedWithValue("done");
    }

    @Test
    void callsShareTheirTargetsAndLeaveNothingBehind() {
        elect(1, 2);
        for (int i = 0; i < 100_000; i++) {
            var unused = router.toCoordinator("key" + i, "");
        }
        assertThat(calls.targets()).hasSize(2);

        sent.forEach(call -> call.response().complete(""));

        assertThat(calls.targets()).isEmpty();
    }

    @Test
    void anotherThreadCanSendWhileTheCallbackOfAMovedCallRuns() {
        elect(1);
        var resent = router.toCoordinator("0", "")
                .exceptionallyCompose(
                        failure -> CompletableFuture.supplyAsync(() -> List.of(router.toCoordinator("0", "")))
                                .orTimeout(30, TimeUnit.SECONDS)
                                .join()
                                .get(0));

        elect(2);
        sent.get(1).response().complete("done");

        assertThat(sent).extracting(Sent::broker).containsExactly(1, 2);
        assertThat(resent).isCompletedWithValue("done");
    }

    @Test
    void firstCallWaitsForTheTopic() {
        creation = new CompletableFuture<>();
        assertThat(router.toCoordinator("0", "")).isNotDone();

        elect(3);
        creation.complete(true);

        assertThat(sent).extracting(Sent::broker).containsExactly(3);
    }

    @Test
    void lowFeatureLevelIsFinalButMissingMetadataIsNot() {
        creation = new CompletableFuture<>();
        image = image.withFeatureLevel(9);
        assertThat(error(router.toCoordinator("0", "")).toString())
                .contains("UNSUPPORTED_VERSION", "transactions need feature level 10");

        image = MetadataImage.EMPTY;
        assertThat(error(router.toCoordinator("0", "")).code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }

    @Test
    void fanOutCallsEachCoordinatorOnceAndReportsWhatIsMissing() {
        elect(2, 1, 2, NO_LEADER);
        var all = router.toAllCoordinators(
                "",
                1_000,
                (broker, response) -> response + broker,
                error -> error.code().name());
        assertThat(sent).extracting(Sent::broker).containsExactly(1, 2);

        sent.get(0).response().complete("from ");
        elect(1, 1, 1, NO_LEADER);

        assertThat(all).isCompletedWithValue(List.of("COORDINATOR_NOT_AVAILABLE", "from 1", "REQUEST_TIMED_OUT"));
    }

    @Test
    void fanOutWaitsForACoordinatorThatKeepsSomeOfItsShards() {
        elect(1, 1);
        var all = router.toAllCoordinators("", 1_000, (broker, response) -> response, FlotillaError::message);

        elect(1, 2);
        sent.get(0).response().complete("listed");

        assertThat(all).isCompletedWithValue(List.of("listed"));
        assertThat(calls.targets()).isEmpty();
    }

    private void elect(int... leaders) {
        epoch++;
        TopicImage topic = TopicImage.empty(TOPIC.name(), TOPIC_ID);
        for (int i = 0; i < leaders.length; i++) {
            topic = topic.withPartition(
                    i,
                    new PartitionState(
                            List.of(), List.of(), List.of(), leaders[i], epoch, epoch, -1, PartitionPlan.NONE));
        }
        publish(image.withTopics(TopicsImage.EMPTY.with(topic)));
    }

    private void publish(MetadataImage next) {
        var change = new MetadataChange(image, next, Optional.empty());
        image = next;
        calls.onChange(change);
    }

    private static FlotillaError error(CompletableFuture<?> call) {
        assertThat(call).isCompletedExceptionally();
        return call.handle((response, failure) -> StatusErrors.ofFailure(failure))
                .join();
    }
}
