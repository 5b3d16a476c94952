package io.flotilla.broker.coordinator.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a toy state machine, so that nothing here depends on a real coordinator. */
class CoordinatorRuntimeTest {
    private static final FlotillaError LEADERSHIP_LOST =
            FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the leadership ended");
    private static final FlotillaError BELOW_MIN_ISR =
            FlotillaError.notApplied(ErrorCode.NOT_ENOUGH_REPLICAS, "too few replicas");

    private final RuntimeFixture broker = new RuntimeFixture(new InternalTopic(
            "__counters", 0, 50, Map.of(), Map.of(), false, new InternalTopic.Terms("counter", "", "", "")));
    private final ScriptedLog log = broker.log;
    private final List<Counters> instances = new ArrayList<>();
    private final CoordinatorRuntime<Counters> runtime = new CoordinatorRuntime<>(
            broker.ports(),
            Counters::new,
            change -> change.after().topics().named("watched").isPresent());

    /** Named counters, with a timer that resets counter "a". */
    private final class Counters implements CoordinatorStateMachine {
        final Map<String, Integer> values = new TreeMap<>();
        final List<String> events = new ArrayList<>();
        long resetAtNanos = Long.MAX_VALUE;

        Counters() {
            instances.add(this);
        }

        CoordinatorResult<Integer> get(String key) {
            return CoordinatorResult.of(List.of(), values.getOrDefault(key, 0));
        }

        CoordinatorResult<Integer> set(String key, int value) {
            values.put(key, value);
            byte[] bytes = ByteBuffer.allocate(4).putInt(value).array();
            return CoordinatorResult.of(List.of(new CoordinatorRecord(key.getBytes(UTF_8), bytes)), value);
        }

        @Override
        public void replay(long offset, CoordinatorRecord record) {
            events.add("replay " + offset);
            values.put(
                    new String(record.key(), UTF_8),
                    ByteBuffer.wrap(record.value()).getInt());
        }

        @Override
        public CoordinatorResult<?> onLoaded(MetadataImage image) {
            return CoordinatorResult.of(List.of(), events.add("loaded"));
        }

        @Override
        public CoordinatorResult<?> onMetadata(MetadataImage image) {
            return CoordinatorResult.of(List.of(), events.add("metadata"));
        }

        @Override
        public long nextDeadlineNanos() {
            return resetAtNanos;
        }

        @Override
        public CoordinatorResult<?> tick() {
            resetAtNanos = Long.MAX_VALUE;
            return set("a", 0);
        }

        @Override
        public void onUnloaded(FlotillaError reason) {
            events.add("unloaded " + reason.code());
        }

        @Override
        public int keyCount() {
            return values.size();
        }
    }

    @BeforeEach
    void becomeLeader() {
        broker.listen(runtime).elect(1);
    }

    @Test
    void newLeaderReplaysTheLogBeforeItServes() {
        increment();
        increment();

        broker.elect(1);

        assertThat(instances.get(0).events).containsExactly("loaded", "unloaded NOT_COORDINATOR");
        assertThat(instances.get(1).events).containsExactly("replay 0", "replay 1", "loaded");
        assertThat(increment().result()).isEqualTo(3);
    }

    @Test
    void distantDeadlineWakesTheLoopOnceASecondAndIsStillMet() {
        increment();
        instances.get(0).resetAtNanos = broker.clock.nanos() + 10_200_000_000L;
        get();
        broker.startTimer();

        assertThat(broker.wakeUpsInMs(10_000)).isEqualTo(10);
        broker.wakeUpsInMs(150);
        assertThat(instances.get(0).values).containsEntry("a", 1);
        broker.wakeUpsInMs(50);
        assertThat(instances.get(0).values).containsEntry("a", 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 300})
    void deadlineThatIsSetWhileTheLoopSleepsIsMet(int afterMs) {
        instances.get(0).resetAtNanos = broker.clock.nanos() + 60_000_000_000L;
        increment();
        broker.startTimer();
        broker.wakeUpsInMs(afterMs);

        broker.ports().loopOf(0).execute(() -> instances.get(0).resetAtNanos = broker.clock.nanos() + 100_000_000L);
        broker.wakeUpsInMs(150);

        assertThat(instances.get(0).values).containsEntry("a", 0);
    }

    @Test
    void loadWaitsUntilThePreviousLeadersRecordsAreCommitted() {
        log.holdCommits();
        increment();

        broker.elect(1);
        assertThat(get().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(get().error().retryAfterMs()).isPositive();

        log.commit();
        broker.runLoop();
        assertThat(get().result()).isEqualTo(1);
    }

    @Test
    void failedLoadIsRetriedWithANewStateMachine() {
        log.failFindBounds(FlotillaError.notApplied(ErrorCode.UNKNOWN_LEADER_EPOCH, "not yet"));
        broker.elect(1);
        assertThat(get().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        log.allowFindBounds();
        broker.advanceMs(500);

        assertThat(get().result()).isZero();
        assertThat(instances.get(1).events).containsExactly("unloaded COORDINATOR_LOAD_IN_PROGRESS");
    }

    @Test
    void leadershipLostDuringALoadUnloadsTheStateMachineOnce() {
        log.holdCommits();
        increment();
        broker.elect(1).elect(2);

        log.commit();
        broker.advanceMs(5_000);

        assertThat(instances).hasSize(2);
        assertThat(instances.get(1).events).containsExactly("unloaded NOT_COORDINATOR");
    }

    @Test
    void formerLeaderNamesTheNewCoordinator() {
        broker.elect(2);

        FlotillaError error = increment().error();
        assertThat(error.code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(error.leader()).contains(new LeaderHint(2, "client2:9092", 2));
        assertThat(error.message()).contains("counter 'a'", "__counters-0");
    }

    @Test
    void writesAndLaterReadsRespondOnlyAfterTheCommit() {
        log.holdCommits();
        var write = increment();
        var read = get();
        var rejection = submit(counters -> CoordinatorResult.rejected(BELOW_MIN_ISR));
        assertThat(List.of(write, read, rejection)).allMatch(Response::isPending);

        log.commit();
        broker.runLoop();

        assertThat(write.result()).isEqualTo(1);
        assertThat(read.result()).isEqualTo(1);
        assertThat(rejection.error()).isEqualTo(BELOW_MIN_ISR);
    }

    @Test
    void writesThatArriveDuringAnAppendShareTheNextOne() {
        log.holdCommits();
        for (int i = 0; i < 100; i++) {
            increment();
        }
        assertThat(log.appends()).isEqualTo(2);

        log.commit();
        broker.runLoop();

        assertThat(log.appends()).isEqualTo(3);
        assertThat(get().result()).isEqualTo(100);
    }

    @Test
    void isolatedLeaderServesAReadOnlyAfterItsLeadershipIsConfirmed() {
        increment();
        log.holdConfirmations();
        var read = get();
        broker.advanceMs(1_000);
        assertThat(read.isPending()).isTrue();

        log.confirm();
        broker.runLoop();

        assertThat(read.result()).isEqualTo(1);
    }

    @Test
    void deposedLeaderFailsAReadThatWaitsForConfirmation() {
        log.holdConfirmations();
        var read = get();

        log.failConfirmations(LEADERSHIP_LOST);
        broker.runLoop();

        assertThat(read.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(read.error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void rejectedAppendDiscardsTheChangeAndReloads() {
        increment();
        log.rejectAppends(BELOW_MIN_ISR);

        FlotillaError error = increment().error();
        assertThat(error.code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(instances.get(0).events).endsWith("unloaded COORDINATOR_LOAD_IN_PROGRESS");

        log.acceptAppends();
        broker.advanceMs(1_000);
        assertThat(get().result()).isEqualTo(1);
    }

    @Test
    void reloadKeepsAnAppendOfUnknownOutcomeThatReachedTheLog() {
        log.holdCommits();
        var write = increment();

        log.failInFlight(LEADERSHIP_LOST, true);
        log.commit();
        broker.advanceMs(1_000);

        assertThat(write.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(get().result()).isEqualTo(1);
    }

    /** Clients retry COORDINATOR_LOAD_IN_PROGRESS on the same broker, and an isolated leader never finishes loading. */
    @Test
    void isolatedLeaderThatCannotReloadRedirectsItsClients() {
        log.holdCommits();
        increment();
        log.failInFlight(LEADERSHIP_LOST, true);
        log.detectIsolation();
        broker.advanceMs(100);
        assertThat(get().error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(increment().error().outcome()).isEqualTo(Outcome.NOT_APPLIED);

        log.regainContact();
        log.commit();
        broker.advanceMs(1_000);
        assertThat(get().result()).isEqualTo(1);

        log.rejectAppends(BELOW_MIN_ISR);
        increment();
        assertThat(get().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void appendInFlightWhenLeadershipIsLostCompletesWithTheResultFromTheLog() {
        log.holdCommits();
        var write = increment();
        broker.elect(2);
        assertThat(write.isPending()).isTrue();

        log.failInFlight(LEADERSHIP_LOST, true);
        broker.runLoop();

        assertThat(write.error().outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void reloadWaitsUntilTheDiskHasSpace() {
        log.rejectAppends(FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "0 bytes free"));
        for (int i = 0; i < 10; i++) {
            increment();
            broker.advanceMs(5_000);
        }

        assertThat(instances).hasSize(1);
        assertThat(increment().error().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(increment().error().message()).contains("0 bytes free");

        log.acceptAppends();
        broker.advanceMs(200);
        assertThat(increment().result()).isEqualTo(1);
    }

    @Test
    void belowMinIsrWritesAreRejectedBeforeTheyRunAndUncheckedReadsGoOn() {
        increment();
        log.fallBelowMinIsr();

        FlotillaError error = increment().error();
        Response<Integer> read = broker.call(response -> runtime.withShard(
                "a", shard -> shard.submitUnchecked(counters -> counters.get("a"), response), response::onFailure));

        assertThat(instances.get(0).events).containsExactly("loaded");
        assertThat(error.code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(read.result()).isEqualTo(1);
        log.acceptAppends();
        assertThat(increment().result()).isEqualTo(2);
    }

    @Test
    void reloadAfterATimersWriteWaitsForMinIsr() {
        submit(counters -> {
            counters.resetAtNanos = broker.clock.nanos() + 1_000_000_000L;
            return counters.set("a", 7);
        });
        log.fallBelowMinIsr();
        broker.advanceMs(30_000);

        assertThat(instances).hasSize(1);
        assertThat(increment().error().message()).contains("1 in-sync replica");

        log.acceptAppends();
        broker.advanceMs(200);
        assertThat(get().result()).isEqualTo(7);
    }

    @Test
    void reloadsBackOffWhileAppendsKeepFailing() {
        log.rejectAppends(BELOW_MIN_ISR);
        for (int i = 0; i < 100; i++) {
            increment();
            broker.advanceMs(100);
        }
        assertThat(log.appends()).isBetween(5, 15);

        log.acceptAppends();
        broker.advanceMs(10_000);
        log.rejectAppends(BELOW_MIN_ISR);
        assertThat(increment().error().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        log.acceptAppends();
        broker.advanceMs(200);
        assertThat(increment().result()).as("the backoff was reset").isEqualTo(1);
    }

    @Test
    void timerFiresAtItsDeadlineAndItsRecordsAreStored() {
        submit(counters -> {
            counters.resetAtNanos = broker.clock.nanos() + 1_000_000_000L;
            return counters.set("a", 7);
        });

        broker.advanceMs(900);
        assertThat(get().result()).isEqualTo(7);

        broker.advanceMs(200).elect(1);
        assertThat(get().result()).isZero();
    }

    @Test
    void stateMachineReceivesOnlyTheMetadataChangesThatPassTheFilter() {
        broker.createTopic("other").createTopic("watched");

        assertThat(instances.get(0).events).containsExactly("loaded", "metadata");
    }

    private Response<Integer> increment() {
        return submit(counters -> counters.set("a", counters.values.getOrDefault("a", 0) + 1));
    }

    private Response<Integer> get() {
        return submit(counters -> counters.get("a"));
    }

    private Response<Integer> submit(Function<Counters, CoordinatorResult<Integer>> operation) {
        return broker.call(response -> runtime.submit("a", operation, response));
    }
}
