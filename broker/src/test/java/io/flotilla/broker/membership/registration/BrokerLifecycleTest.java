package io.flotilla.broker.membership.registration;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.broker;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.run;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static io.flotilla.broker.membership.metadata.Cluster.withoutLogOf;
import static io.flotilla.broker.membership.registration.ScriptedController.last;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.membership.registration.ControllerClient.Heartbeat;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.broker.membership.registration.ControllerClient.Registered;
import io.flotilla.broker.membership.registration.ControllerClient.Registration;
import io.flotilla.broker.replication.replica.LocalLogs.DirectoryMark;
import io.flotilla.broker.replication.replica.LostLog;
import io.flotilla.broker.storage.directory.MetadataPosition;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BrokerLifecycleTest {
    private static final long MS = 1_000_000;
    private static final long HEARTBEAT_MS = 100;
    private static final long SILENCE_MS = 1_000;
    private static final long DRAIN_MS_MAX = 1_500;
    private static final long SHUTDOWN_MS_MAX = 30_000;
    private static final long EPOCH = 4;
    private static final DirectoryMark MARK =
            new DirectoryMark(new DirectoryId(new UUID(3, 3)), List.of(run(1), run(EPOCH)));
    private static final FlotillaError UNREACHABLE =
            FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "UNAVAILABLE: connection refused");

    /** Broker 1's original log. */
    private static final LostLog LOST = new LostLog(ORDERS_0, 4);

    private final SimulatedLoop loop = new SimulatedLoop();
    private final ScriptedController controller = new ScriptedController();
    private final ScriptedLogs logs = new ScriptedLogs(MARK);
    private final MetadataStage metadata = new MetadataStage(loop);
    private final List<FlotillaError> fatal = new ArrayList<>();
    private BrokerHealth health = BrokerHealth.getDefaultInstance();
    private final BrokerLifecycle lifecycle = new BrokerLifecycle(
            new BrokerLifecycle.Ports(loop, loop, controller, logs, metadata.applied(), () -> health),
            new Registration(
                    "c1",
                    1,
                    run(EPOCH),
                    1,
                    MetadataPosition.NONE,
                    false,
                    Optional.empty(),
                    Map.of(),
                    FeatureRange.CURRENT,
                    0,
                    StaticConfigReport.getDefaultInstance(),
                    List.of()),
            new LifecycleSettings(
                    HEARTBEAT_MS * MS,
                    SILENCE_MS * MS,
                    3_000 * MS,
                    400 * MS,
                    30_000 * MS,
                    DRAIN_MS_MAX * MS,
                    SHUTDOWN_MS_MAX * MS,
                    Backoff.FAST),
            fatal::add);

    @Test
    void incarnationIsRecordedOnDiskBeforeRegistration() {
        lifecycle.start();
        loop.run();

        assertThat(logs.markedFor).containsExactly(run(EPOCH));
        assertThat(controller.registrations).singleElement().satisfies(sent -> {
            assertThat(sent.directories()).containsExactly(MARK);
            assertThat(sent.incarnation()).isEqualTo(run(EPOCH));
        });
    }

    @Test
    void registrationIsRetriedUnchangedUntilAccepted() {
        lifecycle.start();
        loop.run();
        for (int attempt = 0; attempt < 3; attempt++) {
            last(controller.registrationResults).completeExceptionally(UNREACHABLE.exception());
            loop.pass(200);
        }

        assertThat(controller.registrations).hasSize(4).containsOnly(controller.registrations.get(0));
        assertThat(logs.markedFor).hasSize(1);
        assertThat(lifecycle.registered()).isNotDone();

        last(controller.registrationResults).complete(new Registered(EPOCH, EPOCH));
        loop.run();
        assertThat(lifecycle.registered()).isCompletedWithValue(new Registered(EPOCH, EPOCH));
        assertThat(lifecycle.brokerEpoch()).isEqualTo(EPOCH);
        assertThat(logs.registeredWith).containsExactly(EPOCH);
    }

    @Test
    void registrationSkipsItsBackoffWhenTheFeedNamesTheController() {
        lifecycle.start();
        loop.run();
        for (int attempt = 0; attempt < 5; attempt++) {
            last(controller.registrationResults).completeExceptionally(UNREACHABLE.exception());
            loop.pass(200);
        }
        last(controller.registrationResults).completeExceptionally(UNREACHABLE.exception());
        loop.run();
        assertThat(controller.registrations).hasSize(6);

        lifecycle.onActiveController(node(2));
        loop.run();

        assertThat(controller.registrations).hasSize(7);
        lifecycle.onActiveController(node(2));
        loop.pass(1_000);
        assertThat(controller.registrations).hasSize(7); // the attempt is still in flight
    }

    /** The lifecycle has its own thread, so it can react to a change before all other listeners have seen it. */
    @Test
    void catchingUpIsReportedWithoutWaitingForTheNextHeartbeat() {
        register();
        lifecycle.onMetadataApplied();
        loop.run();
        assertThat(heartbeat().wantUnfenced()).isFalse();

        metadata.show(registeredImage(led(1, 2, 2)));
        loop.run();

        assertThat(heartbeat().wantUnfenced()).isTrue();
    }

    @Test
    void clusterIdMismatchIsFatal() {
        lifecycle.start();
        loop.run();

        last(controller.registrationResults)
                .completeExceptionally(FlotillaError.notApplied(ErrorCode.INCONSISTENT_CLUSTER_ID, "cluster c2")
                        .exception());
        loop.pass(10_000);

        assertThat(fatal).extracting(FlotillaError::code).containsExactly(ErrorCode.INCONSISTENT_CLUSTER_ID);
        assertThat(controller.registrations).hasSize(1);
    }

    @Test
    void duplicateRegistrationWithoutARetryDelayIsFatalImmediately() {
        FlotillaError duplicate = FlotillaError.notApplied(ErrorCode.DUPLICATE_BROKER_REGISTRATION, "run 1 is alive");
        lifecycle.start();
        loop.run();

        last(controller.registrationResults).completeExceptionally(duplicate.exception());
        loop.run();

        assertThat(fatal).containsExactly(duplicate);
    }

    @Test
    void duplicateRegistrationIsRetriedUntilATimeout() {
        FlotillaError duplicate = FlotillaError.notApplied(
                        ErrorCode.DUPLICATE_BROKER_REGISTRATION, "run 1 is not fenced")
                .withRetryAfterMs(1000);
        lifecycle.start();
        loop.run();
        while (loop.nanos() < 29_000 * MS) {
            last(controller.registrationResults).completeExceptionally(duplicate.exception());
            loop.pass(200);
        }
        assertThat(fatal).isEmpty();

        while (loop.nanos() < 32_000 * MS && fatal.isEmpty()) {
            last(controller.registrationResults).completeExceptionally(duplicate.exception());
            loop.pass(200);
        }
        assertThat(fatal).containsExactly(duplicate);
    }

    @Test
    void brokerRequestsUnfencingAndReportsLostLogsOnceCaughtUp() {
        register();
        logs.lost = List.of(LOST);
        assertThat(heartbeat())
                .isEqualTo(new Heartbeat("c1", EPOCH, 0, false, false, List.of(), List.of(), false, health));

        MetadataImage image = registeredImage(led(2, 1, 1));
        apply(image);

        assertThat(heartbeat())
                .isEqualTo(new Heartbeat(
                        "c1", EPOCH, image.revision(), true, false, List.of(LOST), List.of(), true, health));
        assertThat(lifecycle.ready()).isNotDone();
        assertThat(lifecycle.fenced()).isTrue();

        controller.stream().responds(false, false);
        loop.run();
        assertThat(lifecycle.ready()).isCompleted();
        assertThat(lifecycle.fenced()).isFalse();
    }

    @Test
    void lostLogIsReportedUntilItsLogRevisionChanges() {
        register();
        logs.lost = List.of(LOST);
        MetadataImage outside = registeredImage(isrOf(2, 3));
        apply(outside);
        assertThat(heartbeat().lostReplicas()).containsExactly(LOST);
        MetadataImage readmitted = change(outside, new PartitionSet(ORDERS_0.topic(), 0, isrOf(1, 2, 3)))
                .after();
        apply(readmitted);
        assertThat(heartbeat().lostReplicas()).containsExactly(LOST);

        PartitionState known = withoutLogOf(1, readmitted.revision() + 1, led(2, 1, 1));
        apply(change(readmitted, new PartitionSet(ORDERS_0.topic(), 0, known)).after());
        assertThat(heartbeat().lostReplicas()).isEmpty();
        assertThat(heartbeat().recoveryReported()).isTrue();

        logs.lost = List.of(new LostLog(ORDERS_0, readmitted.revision() + 1));
        lifecycle.onLogsLost();
        loop.run();
        assertThat(heartbeat().lostReplicas()).as("the new log, too").isEqualTo(logs.lost);
    }

    @Test
    void heartbeatIsSentEveryInterval() {
        serve();
        int sentBefore = controller.stream().heartbeats.size();

        for (int i = 0; i < 10; i++) {
            loop.pass(HEARTBEAT_MS);
            controller.stream().responds(false, false);
        }

        assertThat(controller.stream().heartbeats).hasSize(sentBefore + 10);
        assertThat(controller.streams).hasSize(1);
        assertThat(loop.run().nanos() - lifecycle.controllerHeardAtNanos()).isZero();
    }

    @Test
    void appliedRevisionIsSentImmediatelyWhileAnotherBrokerShutsDown() {
        serve();
        MetadataImage image = metadata.applied().image();
        int sentBefore = controller.stream().heartbeats.size();

        metadata.show(change(image, new BrokerSet(broker(2, 2).withShuttingDown(true))));
        lifecycle.onMetadataApplied();
        loop.run();

        assertThat(controller.stream().heartbeats).hasSize(sentBefore + 1);
        assertThat(heartbeat().appliedRevision()).isEqualTo(image.revision() + 1);
    }

    @Test
    void aBrokenStreamIsReplacedWithinMillisecondsAtTheNewController() {
        serve();

        controller.active = node(2);
        controller.stream().sink.onClosed(UNREACHABLE);
        loop.pass(20);

        assertThat(controller.streams).hasSize(2);
        assertThat(controller.stream().node).isEqualTo(node(2));
        assertThat(heartbeat().wantUnfenced()).isTrue();
        assertThat(fatal).isEmpty();
    }

    @Test
    void notControllerErrorReopensTheStream() {
        serve();

        controller.stream().rejects(FlotillaError.notApplied(ErrorCode.NOT_CONTROLLER, "node 2 is"));
        loop.pass(20);

        assertThat(controller.streams).hasSize(2);
        assertThat(controller.streams.get(0).closed).isTrue();
    }

    @Test
    void streamToASilentControllerTimesOut() {
        serve();
        long lastResponseNanos = lifecycle.controllerHeardAtNanos();

        loop.pass(SILENCE_MS + 2 * HEARTBEAT_MS + 20);

        assertThat(controller.streams.get(0).abandoned).isTrue();
        assertThat(controller.streams).hasSize(2);
        assertThat(lifecycle.controllerHeardAtNanos()).isEqualTo(lastResponseNanos);
    }

    @Test
    void controllerNamedByTheFeedIsUsedOnlyIfTheStreamIsSilent() {
        serve();
        lifecycle.onActiveController(node(2));
        loop.run();
        assertThat(controller.streams).hasSize(1);

        loop.pass(3 * HEARTBEAT_MS);
        lifecycle.onActiveController(node(2));
        loop.run();

        assertThat(controller.streams).hasSize(2);
        assertThat(controller.stream().node).isEqualTo(node(2));
        assertThat(controller.streams.get(0).closed).isTrue();
    }

    @Test
    void controllerThatTheFeedNamedEarlierIsUsedOnceTheStreamFallsSilent() {
        serve();
        lifecycle.onActiveController(node(2));
        loop.pass(2 * HEARTBEAT_MS + 1);

        assertThat(controller.stream().node).isEqualTo(node(2));
    }

    @Test
    void fencedBrokerKeepsRequestingUnfencing() {
        serve();

        controller.stream().responds(true, false);
        loop.pass(HEARTBEAT_MS);
        assertThat(lifecycle.fenced()).isTrue();
        assertThat(heartbeat().wantUnfenced()).isTrue();

        controller.stream().responds(false, false);
        loop.run();
        assertThat(lifecycle.fenced()).isFalse();
    }

    @Test
    void staleBrokerEpochIsFatal() {
        serve();

        controller.stream().rejects(FlotillaError.notApplied(ErrorCode.STALE_BROKER_EPOCH, "run 9 has registered"));
        loop.pass(5_000);

        assertThat(fatal).extracting(FlotillaError::code).containsExactly(ErrorCode.STALE_BROKER_EPOCH);
        assertThat(lifecycle.fenced()).isTrue();
        assertThat(controller.stream().closed).isTrue();
        assertThat(controller.streams).hasSize(1);
        assertThat(controller.registrations).hasSize(1);
    }

    @Test
    void controlledShutdownDrainsAndThenWaitsForTheControllersApproval() {
        serve();

        CompletableFuture<Boolean> approved = lifecycle.shutDown();
        loop.run();
        assertThat(logs.drains).hasSize(1);
        assertThat(heartbeat().wantShutdown()).isFalse();

        logs.drains.get(0).complete(null);
        loop.run();
        assertThat(heartbeat().wantShutdown()).isTrue();
        assertThat(heartbeat().wantUnfenced()).isFalse();

        controller.stream().responds(false, false);
        loop.pass(HEARTBEAT_MS);
        assertThat(approved).isNotDone();
        controller.stream().responds(false, true);
        loop.run();
        assertThat(approved).isCompletedWithValue(true);
    }

    @Test
    void shutdownIsRequestedWhenTheDrainTimesOut() {
        serve();
        lifecycle.shutDown();

        loop.pass(DRAIN_MS_MAX);

        assertThat(heartbeat().wantShutdown()).isTrue();
    }

    @Test
    void shutdownEndsEarlyIfTheControllerIsSilent() {
        serve();
        CompletableFuture<Boolean> approved = lifecycle.shutDown();

        loop.pass(4 * SILENCE_MS - 1);
        assertThat(approved).isNotDone();
        loop.pass(1);

        assertThat(approved).isCompletedWithValue(false);
    }

    @Test
    void shutdownTimesOutIfTheControllerNeverApproves() {
        serve();
        CompletableFuture<Boolean> approved = lifecycle.shutDown();

        for (long passed = 0; passed < SHUTDOWN_MS_MAX; passed += HEARTBEAT_MS) {
            assertThat(approved).isNotDone();
            controller.stream().responds(false, false);
            loop.pass(HEARTBEAT_MS);
        }

        assertThat(approved).isCompletedWithValue(false);
    }

    @Test
    void shutdownBeforeRegistrationCompletesImmediately() {
        lifecycle.start();
        loop.run();

        CompletableFuture<Boolean> approved = lifecycle.shutDown();
        loop.run();

        assertThat(approved).isCompletedWithValue(false);
    }

    @Test
    void responsesAfterAFencingAreNoContactUntilTheMetadataShowsIt() {
        serve();
        long heardAtNanos = lifecycle.controllerHeardAtNanos();
        MetadataImage fencing =
                change(metadata.applied().image(), orders(led(2, 3, 3))).after();

        loop.pass(HEARTBEAT_MS);
        controller.stream().sink.onResponse(new HeartbeatResult(true, false, fencing.revision(), 0, Optional.empty()));
        controller.stream().responds(false, false);
        loop.run();
        assertThat(lifecycle.controllerHeardAtNanos()).isEqualTo(heardAtNanos);

        apply(fencing);
        assertThat(lifecycle.controllerHeardAtNanos()).isEqualTo(loop.nanos());
    }

    @Test
    void stoppedLifecycleSendsNoHeartbeats() {
        serve();

        lifecycle.stop();
        loop.run();
        int sentBefore = controller.stream().heartbeats.size();
        loop.pass(10_000);

        assertThat(controller.stream().closed).isTrue();
        assertThat(controller.stream().heartbeats).hasSize(sentBefore);
        assertThat(controller.streams).hasSize(1);
    }

    private void register() {
        lifecycle.start();
        loop.run();
        last(controller.registrationResults).complete(new Registered(EPOCH, EPOCH));
        loop.run();
    }

    private void serve() {
        register();
        apply(registeredImage(led(1, 2, 2)));
        controller.stream().responds(false, false);
        loop.run();
    }

    private void apply(MetadataImage image) {
        metadata.show(image);
        lifecycle.onMetadataApplied();
        loop.run();
        loop.pass(HEARTBEAT_MS);
        if (!lifecycle.fenced()) {
            controller.stream().responds(false, false);
            loop.run();
        }
    }

    private Heartbeat heartbeat() {
        return controller.stream().latest();
    }

    /** An image in which broker 1 is registered with EPOCH. */
    private static MetadataImage registeredImage(PartitionState state) {
        MetadataImage registered =
                change(threeBrokers(), new BrokerSet(broker(1, EPOCH))).after();
        return change(registered, orders(state)).after();
    }

    private static PartitionState isrOf(Integer... brokers) {
        PartitionState state = led(2, 1, 1);
        return new PartitionState(
                state.replicas(), List.of(brokers), List.of(), 2, 1, state.partitionEpoch() + 1, 2, PartitionPlan.NONE);
    }
}
