package io.flotilla.broker.request.api.admin;

import static io.flotilla.broker.membership.metadata.Cluster.broker;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AwaitRevisionResponse;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GroupConfigBarrierTest {
    private static final long REVISION = 7;
    private static final MetadataImage CHANGED =
            threeBrokers().withFeatureLevel(FeatureRange.BOUND_QUEUES).withRevision(REVISION);

    private final SimulatedLoop loop = new SimulatedLoop();
    private final MetadataStage stage = new MetadataStage(loop);

    /** The last call to each broker. */
    private final Map<Integer, CompletableFuture<AwaitRevisionResponse>> calls = new TreeMap<>();

    private final GroupConfigBarrier barrier = new GroupConfigBarrier(
            1,
            (broker, request, timeoutMs) -> calls.compute(broker, (id, earlier) -> new CompletableFuture<>()),
            new RevisionWaiter(stage.applied(), loop, loop),
            stage.applied()::image,
            loop);

    @Test
    void responseWaitsForEveryBrokerIncludingThisOne() {
        stage.show(CHANGED.withRevision(REVISION - 1));
        var result = alter(false);
        assertThat(calls).isEmpty();

        stage.show(CHANGED);
        loop.run();
        respond(2, REVISION);
        respond(3, REVISION - 1);
        loop.pass(100);
        assertThat(result).isNotDone();

        respond(3, REVISION + 1);
        assertThat(result).isCompletedWithValue(stored());
    }

    @Test
    void deadBrokerDelaysTheResponseOnlyUntilItIsFenced() {
        stage.show(CHANGED);
        var result = alter(false);
        respond(2, REVISION);
        calls.get(3)
                .completeExceptionally(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "no response")
                        .exception());
        loop.pass(3_000);
        assertThat(result).isNotDone();

        stage.show(change(CHANGED, new BrokerSet(broker(3, 3).withFenced(true))));
        loop.pass(100);

        assertThat(result).isCompletedWithValue(stored());
        assertThat(calls.get(3)).isCancelled();
    }

    @Test
    void callerLearnsBeforeItsDeadlineThatTheGroupsChangeIsStoredButNotInForce() {
        stage.show(CHANGED);
        var result = alter(false);
        respond(2, REVISION);

        loop.pass(9_950);

        assertThat(result.resultNow().getResults(0).getError().getMessage())
                .startsWith("the change is stored, but not yet in force everywhere: brokers [3]");
        assertThat(result.resultNow().getResults(1).hasError()).isFalse();
    }

    @Test
    void validationWaitsForNoBroker() {
        stage.show(CHANGED);

        assertThat(alter(true)).isCompletedWithValue(stored());
    }

    @Test
    void brokersThatMayLackTheMethodAreNotAsked() {
        stage.show(CHANGED.withFeatureLevel(FeatureRange.BOUND_QUEUES - 1));

        assertThat(alter(false)).isCompletedWithValue(stored());
    }

    private CompletableFuture<AlterConfigsResponse> alter(boolean validateOnly) {
        var caller = new CallContext("User:a", "", "", "CLIENT", loop.nanos() + TimeUnit.SECONDS.toNanos(10), "");
        var request = AlterConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        var result = barrier.await(request.build(), stored(), caller);
        loop.run();
        return result;
    }

    private void respond(int broker, long applied) {
        calls.get(broker)
                .complete(AwaitRevisionResponse.newBuilder()
                        .setAppliedRevision(applied)
                        .build());
        loop.run();
    }

    private static AlterConfigsResponse stored() {
        var response = AlterConfigsResponse.newBuilder().setRevision(REVISION);
        response.addResultsBuilder().getResourceBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP);
        response.addResultsBuilder().getResourceBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC);
        return response.build();
    }
}
