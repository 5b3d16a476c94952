package io.flotilla.broker.coordinator.transaction.core;

import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactSequence;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TransactionCoreTest {
    private static final String ID = "app";
    private static final int TIMEOUT_MS = 60_000;
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);
    private static final TransactionSettings SETTINGS = new TransactionSettings(900_000, 7 * DAY_MS);
    private static final Participants ORDERS = partitions(0, 1);
    private static final Participants BILLS = partitions(1, 2);

    private final List<CoordinatorRecord> log = new ArrayList<>();
    private final Map<String, EndedTransaction> markers = new TreeMap<>();
    private final TransactionQuota quota = new TransactionQuota(QuotaUsage.singleThreaded(2_000_000));
    private TransactionCore core = new TransactionCore(SETTINGS, quota);
    private long nowMs = DAY_MS;
    private long spareId = 100;
    private long restoredGeneration;

    TransactionCoreTest() {
        apply(core.loaded(now()));
    }

    @Test
    void commitRaisesTheEpochAndItsRetrySucceedsAtAnyVersionAfterAFailover() {
        ProducerIdAndEpoch first = init();
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();
        markers.clear();

        failOver();

        assertThat(second).isEqualTo(new ProducerIdAndEpoch(first.id(), 1));
        assertThat(markers).containsKey(ID);
        assertThat(markers.get(ID).transaction().participants()).isEqualTo(ORDERS);
        assertThat(end(first, true, true).value()).isEqualTo(second);
        assertThat(end(first, true, false).value()).isEqualTo(second);
        assertRejected(end(first, false, true), ErrorCode.INVALID_TXN_STATE);
    }

    @Test
    void commitAfterTheTimeoutIsFencedAtAnyVersionBeforeAndAfterTheMarkers() {
        ProducerIdAndEpoch producer = init();
        enlist(producer, ORDERS);
        after(TIMEOUT_MS);

        assertRejected(end(producer, true, true), ErrorCode.PRODUCER_FENCED);
        commitMarkers();
        assertRejected(end(producer, true, true), ErrorCode.PRODUCER_FENCED);
        assertRejected(end(producer, true, false), ErrorCode.PRODUCER_FENCED);
        assertThat(end(producer, false, true).error()).isNull();
    }

    @Test
    void lateCommitOfALockHolderIsFencedOnlyByAHigherToken() {
        TransactSequence held = sequence(1, "a").toBuilder().setLockToken(7).build();
        ProducerIdAndEpoch producer = apply(core.beginAttempt(ID, TIMEOUT_MS, held, NO_OWNER, spareId++, now()))
                .value();
        var commit = new TransactionCore.End(ID, producer, true, true, held);
        enlist(producer, ORDERS);
        after(TIMEOUT_MS);

        assertRejected(core.end(commit, spareId++, now()), ErrorCode.INVALID_TXN_STATE);
        apply(core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, 8, NO_OWNER, spareId++, now()));
        assertRejected(core.end(commit, spareId++, now()), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void afterARestoreEveryNewEpochHasANewProducerId() {
        spareId = TransactionalProducerIds.of(100, 0);
        ProducerIdAndEpoch backedUp = init();
        enlist(backedUp, ORDERS);
        List<CoordinatorRecord> backup = List.copyOf(log);
        spareId = TransactionalProducerIds.of(100 + MetadataImage.REVISIONS_PER_RECOVERY, 0);

        ProducerIdAndEpoch afterCommit = end(backedUp, true, true).value();
        assertThat(afterCommit.generation()).isEqualTo(1);
        assertThat(markers.get(ID).transaction().producer()).isEqualTo(backedUp);
        commitMarkers();
        assertThat(init()).isEqualTo(new ProducerIdAndEpoch(afterCommit.id(), 1));

        log.retainAll(backup);
        failOver();
        after(TIMEOUT_MS);
        commitMarkers();
        assertThat(apply(core.init(ID, TIMEOUT_MS, backedUp, spareId++, now()))
                        .value()
                        .generation())
                .as("the producer whose transaction timed out")
                .isEqualTo(1);
    }

    @Test
    void restoreOfACheckpointFinishesTheDecidedTransactionAndAbortsTheOngoingOne() {
        spareId = TransactionalProducerIds.of(100, 0);
        ProducerIdAndEpoch first = init();
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();
        enlist(second, BILLS);

        restoreCheckpoint();

        assertThat(markers.get(ID).committed()).isTrue();
        assertThat(mustAbort(first, ORDERS)).isFalse();
        commitMarkers();
        assertRejected(end(second, true, true), ErrorCode.PRODUCER_FENCED);
        after(1_000);
        assertThat(markers.get(ID).committed()).isFalse();
        assertThat(markers.get(ID).transaction().participants()).isEqualTo(BILLS);
    }

    @Test
    void restoreOfACheckpointFencesAProducerThatWasIdleButNotItsSuccessor() {
        spareId = TransactionalProducerIds.of(100, 0);
        ProducerIdAndEpoch survivor = init();

        restoreCheckpoint();

        assertThat(mustAbort(survivor, ORDERS)).isTrue();
        assertRejected(enlist(survivor, BILLS), ErrorCode.PRODUCER_FENCED);
        ProducerIdAndEpoch successor = init();
        enlist(successor, BILLS);
        failOver();
        after(1_000);
        assertThat(end(successor, true, true).error()).isNull();
    }

    @Test
    void commitOfALostTransactionIsNotTakenForARetry() {
        spareId = TransactionalProducerIds.of(100, 0);
        ProducerIdAndEpoch survivor = init();
        enlist(survivor, ORDERS);
        end(survivor, true, false);

        restoreCheckpoint();

        assertRejected(end(survivor, true, false), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void newEpochStartsAtOnceButEndsOnlyAfterThePreviousMarkers() {
        ProducerIdAndEpoch first = init();
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();

        assertThat(enlist(second, BILLS).value()).isEqualTo(2);
        assertRejected(end(second, true, true), ErrorCode.CONCURRENT_TRANSACTIONS);
        commitMarkers();
        assertThat(end(second, true, true).error()).isNull();
    }

    @Test
    void producerThatKeepsItsEpochWaitsForTheMarkersAndNeverWritesEarlyAgain() {
        ProducerIdAndEpoch producer = init();
        enlist(producer, ORDERS);
        assertThat(end(producer, true, false).value()).isEqualTo(producer);

        assertRejected(enlist(producer, BILLS), ErrorCode.CONCURRENT_TRANSACTIONS);
        commitMarkers();
        assertRejected(
                core.enlist(new Enlistment(ID, producer, BILLS, true), 1, now()), ErrorCode.TRANSACTION_ABORTABLE);
        assertThat(enlist(producer, BILLS).value()).isEqualTo(2);
        assertThat(core.permitsEarlyWrites(new Enlistment(ID, producer, BILLS, false)))
                .isFalse();
    }

    @Test
    void successorAbortsTheOpenTransactionAndFencesItsProducer() {
        ProducerIdAndEpoch zombie = init();
        enlist(zombie, ORDERS);

        assertThat(apply(core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now()))
                        .error()
                        .code())
                .isEqualTo(ErrorCode.CONCURRENT_TRANSACTIONS);
        assertThat(markers.get(ID).committed()).isFalse();
        commitMarkers();
        ProducerIdAndEpoch successor = init();
        enlist(successor, BILLS);

        assertRejected(enlist(zombie, ORDERS), ErrorCode.PRODUCER_FENCED);
        assertRejected(end(zombie, true, true), ErrorCode.PRODUCER_FENCED);
        assertRejected(core.init(ID, TIMEOUT_MS, zombie, spareId++, now()), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void lowerLockTokenIsFencedEvenAfterAFailover() {
        apply(core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, 8, NO_OWNER, spareId++, now()));
        failOver();

        assertRejected(
                core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, 7, NO_OWNER, spareId++, now()),
                ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void retryOfAnEpochBumpReturnsTheSameEpoch() {
        ProducerIdAndEpoch first = init();
        ProducerIdAndEpoch bumped =
                apply(core.init(ID, TIMEOUT_MS, first, spareId++, now())).value();

        assertThat(bumped.epoch()).isEqualTo(1);
        assertThat(core.init(ID, TIMEOUT_MS, first, spareId++, now()).value()).isEqualTo(bumped);
    }

    @Test
    void timeoutCountsFromTheFirstEnlistmentAcrossAFailover() {
        ProducerIdAndEpoch producer = init();
        enlist(producer, ORDERS);
        after(TIMEOUT_MS - 1);
        enlist(producer, BILLS);
        failOver();
        after(0);
        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.ONGOING);

        after(1);

        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.PREPARE_ABORT);
        assertRejected(end(producer, true, false), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void completionIsLoggedWithinASecond() {
        ProducerIdAndEpoch producer = init();
        enlist(producer, ORDERS);
        end(producer, true, true);
        commitMarkers();

        after(1_000);
        failOver();

        assertThat(markers).isEmpty();
        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.COMPLETE_COMMIT);
    }

    @Test
    void exhaustedEpochGetsANewProducerIdAndTheOldOneStillResolves() {
        ProducerIdAndEpoch producer = init();
        while (!producer.isExhausted()) {
            producer = core.init(ID, TIMEOUT_MS, producer, -1, now()).value();
        }
        enlist(producer, ORDERS);

        ProducerIdAndEpoch next = end(producer, true, true).value();
        failOver();

        assertThat(next.id()).isNotEqualTo(producer.id());
        assertThat(next.epoch()).isZero();
        assertThat(markers.get(ID).markerEpoch()).isEqualTo(Short.MAX_VALUE);
        assertThat(mustAbort(producer, ORDERS)).isFalse();
        assertThat(end(producer, true, true).value()).isEqualTo(next);
    }

    @Test
    void resolveEnlistsWritesOfTheCurrentEpochAndAbortsThoseOfAnEndedOne() {
        ProducerIdAndEpoch producer = init();

        assertThat(mustAbort(producer, ORDERS)).isFalse();
        end(producer, true, true);

        assertThat(markers.get(ID).transaction().participants()).isEqualTo(ORDERS);
        assertThat(mustAbort(producer, ORDERS)).isFalse();
        assertThat(mustAbort(producer, BILLS)).isTrue();
        assertThat(mustAbort(new ProducerIdAndEpoch(999, 0), BILLS)).isTrue();
    }

    @Test
    void transactSequenceCommitsOnce() {
        ProducerIdAndEpoch attempt = begin(5, "a").value();
        enlist(attempt, ORDERS);
        apply(core.end(new TransactionCore.End(ID, attempt, true, true, sequence(5, "a")), -1, now()));
        failOver();

        assertThat(begin(5, "a").value()).isEqualTo(ProducerIdAndEpoch.NONE);
        assertRejected(begin(5, "b"), ErrorCode.INVALID_REQUEST);
        assertRejected(begin(4, "a"), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void transactAttemptCostsNoWriteAndNeverSharesAnEpoch() {
        ProducerIdAndEpoch first = begin(1, "a").value();
        enlist(first, ORDERS);
        apply(core.end(new TransactionCore.End(ID, first, true, true, sequence(1, "a")), -1, now()));
        commitMarkers();

        TransactionDecision<ProducerIdAndEpoch> second = begin(2, "b");
        failOver();
        commitMarkers();

        assertThat(second.records()).isEmpty();
        assertThat(second.value().epoch()).isEqualTo(1);
        assertThat(begin(2, "b").value().epoch()).isEqualTo(2);
        assertThat(begin(2, "b").value().epoch()).isEqualTo(3);
    }

    @Test
    void invalidRequestsChangeNothing() {
        ProducerIdAndEpoch producer = init();

        assertRejected(core.init("", TIMEOUT_MS, ProducerIdAndEpoch.NONE, 1, now()), ErrorCode.INVALID_REQUEST);
        assertRejected(core.init(ID, 0, ProducerIdAndEpoch.NONE, 1, now()), ErrorCode.INVALID_TRANSACTION_TIMEOUT);
        assertRejected(
                core.init(ID, 900_001, ProducerIdAndEpoch.NONE, 1, now()), ErrorCode.INVALID_TRANSACTION_TIMEOUT);
        assertRejected(end(producer, true, true), ErrorCode.INVALID_TXN_STATE);
        assertRejected(end(producer, false, false), ErrorCode.INVALID_TXN_STATE);
        assertRejected(enlist(new ProducerIdAndEpoch(999, 0), ORDERS), ErrorCode.INVALID_PRODUCER_ID_MAPPING);
        assertRejected(
                enlist(producer, partitions(0, TransactionSettings.PARTICIPANTS_MAX + 1)), ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void abandonedIdsStopAtTheQuotaAndMakeRoomAfterAnHour() {
        ProducerIdAndEpoch running = init();
        for (int i = 0; i < 100_000; i++) {
            core.init("abandoned-" + i, TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now());
        }

        assertThat(quota.usedBytes()).isLessThanOrEqualTo(quota.limitBytes());
        assertRejected(
                core.init("new-and-longer-id", TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now()),
                ErrorCode.POLICY_VIOLATION);
        assertThat(enlist(running, ORDERS).error()).isNull();
        nowMs += TimeUnit.HOURS.toMillis(1);
        assertThat(core.init("new-and-longer-id", TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now())
                        .error())
                .isNull();
        core.release();
        assertThat(quota.usedBytes()).isZero();
    }

    @Test
    void idleIdExpiresButOneThatNeedsMarkersDoesNot() {
        ProducerIdAndEpoch producer = init();
        enlist(producer, ORDERS);
        end(producer, true, true);

        after(8 * DAY_MS);
        assertThat(core.size()).isEqualTo(1);
        commitMarkers();
        after(DAY_MS);
        failOver();

        assertRejected(core.describe(ID), ErrorCode.TRANSACTIONAL_ID_NOT_FOUND);
    }

    @Test
    void timeoutAbortsATransactionWhosePredecessorCannotGetItsMarkers() {
        ProducerIdAndEpoch first = init();
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();
        enlist(second, BILLS);

        after(TIMEOUT_MS);
        failOver();

        assertThat(mustAbort(second, BILLS)).isTrue();
        assertThat(mustAbort(first, ORDERS)).isFalse();
        assertThat(markers.get(ID).committed()).isTrue();
        assertRejected(end(second, true, true), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void idleIdExpiresEarlyWhileTheQuotaIsExceeded() {
        init();
        quota.add(NO_OWNER, quota.limitBytes());

        after(TimeUnit.HOURS.toMillis(1));

        assertThat(core.size()).isZero();
    }

    @Test
    void transactionHasAtMostAHundredGroups() {
        ProducerIdAndEpoch producer = init();
        for (int i = 0; i < 100; i++) {
            assertThat(enlist(producer, Participants.ofGroup("g" + i)).error()).isNull();
        }

        assertRejected(enlist(producer, Participants.ofGroup("one-more")), ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void tickThatExpiresLongIdsWritesABoundedBatch() {
        core = new TransactionCore(SETTINGS, new TransactionQuota(QuotaUsage.singleThreaded(Integer.MAX_VALUE)));
        for (int i = 0; i < 300; i++) {
            core.init("x".repeat(30_000) + i, TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now());
        }
        nowMs += 8 * DAY_MS;

        assertThat(core.tick(now()).records()).hasSizeBetween(1, 150);
    }

    @Test
    void newIdWithoutASpareProducerIdIsRetried() {
        assertRejected(
                core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, -1, now()), ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void operatorAbortsOnlyTheTransactionOfTheEpochThatItNames() {
        ProducerIdAndEpoch first = init();
        assertRejected(core.abort("other", first, now()), ErrorCode.INVALID_PRODUCER_ID_MAPPING);
        assertRejected(core.abort(ID, first, now()), ErrorCode.INVALID_TXN_STATE);
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();
        commitMarkers();
        enlist(second, BILLS);
        assertRejected(core.abort(ID, first, now()), ErrorCode.PRODUCER_FENCED);

        assertThat(apply(core.abort(ID, second, now())).error().code()).isEqualTo(ErrorCode.CONCURRENT_TRANSACTIONS);

        assertRejected(core.abort(ID, second, now()), ErrorCode.CONCURRENT_TRANSACTIONS);
        commitMarkers();
        assertThat(core.abort(ID, second, now()).error()).isNull();
        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.COMPLETE_ABORT);
        assertRejected(end(second, true, true), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void queriesFollowATransactionFromItsStartToItsMarkers() {
        assertThat(facts()).containsExactly(false, false, false, false);
        assertThat(core.needsProducerId(ID)).isTrue();
        ProducerIdAndEpoch producer = init();
        assertThat(core.idOf(producer.id()).value()).isEqualTo(ID);
        assertRejected(core.idOf(producer.id() + 1), ErrorCode.INVALID_PRODUCER_ID_MAPPING);
        assertThat(core.list().value()).extracting(TransactionalIdState::id).containsExactly(ID);
        assertThat(facts()).containsExactly(false, false, false, true);
        enlist(producer, ORDERS);
        assertThat(facts()).containsExactly(true, false, true, true);
        end(producer, true, false);
        assertThat(facts()).containsExactly(false, true, true, false);
        EndedTransaction ended = markers.get(ID);
        commitMarkers();
        assertThat(facts()).containsExactly(false, false, false, false);
        assertThat(core.onMarkersCommitted(ID, ended, now()).value()).isFalse();
    }

    @Test
    void producerThatKeepsItsEpochMayRepeatOnlyTheSameOutcome() {
        ProducerIdAndEpoch producer = init();
        for (boolean commit : List.of(true, false)) {
            enlist(producer, ORDERS);
            end(producer, commit, false);
            commitMarkers();

            assertThat(end(producer, commit, false).value()).isEqualTo(producer);
            assertRejected(end(producer, !commit, false), ErrorCode.INVALID_TXN_STATE);
        }
        enlist(producer, ORDERS);
        assertThat(core.resolve(new OpenWrites(producer, 3, ORDERS), 1, now()).value())
                .isFalse();
        assertThat(core.resolve(new OpenWrites(producer, 2, ORDERS), 1, now()).value())
                .isTrue();
    }

    @Test
    void producerIdThatAnotherClusterMayHaveIsReplacedOnce() {
        spareId = TransactionalProducerIds.of(100, 0);
        ProducerIdAndEpoch shared = init();
        assertThat(core.hasSharedProducerId(ID)).isTrue();
        assertThat(List.of(core.predates(ID, 0), core.predates(ID, 1))).containsExactly(false, true);

        spareId = TransactionalProducerIds.of(IdRange.own(100, "history"), 0);
        ProducerIdAndEpoch own = init();

        assertThat(own.id()).isNotEqualTo(shared.id());
        assertThat(core.hasSharedProducerId(ID)).isFalse();
        assertThat(init()).isEqualTo(new ProducerIdAndEpoch(own.id(), 1));
    }

    @Test
    void requestAtTheLimitsIsAccepted() {
        assertThat(core.init("x".repeat(32_767), 1, ProducerIdAndEpoch.NONE, 1, now())
                        .error())
                .isNull();
        assertThat(core.init("x", 900_000, ProducerIdAndEpoch.NONE, 2, now()).error())
                .isNull();
        assertRejected(core.describe("x".repeat(32_768)), ErrorCode.INVALID_REQUEST);
        assertThat(enlist(init(), partitions(0, 10_000)).error()).isNull();
    }

    @Test
    void runningProducerAddsParticipantsUpToTwiceTheQuota() {
        ProducerIdAndEpoch producer = init();
        long idleBytes = quota.usedBytes();
        enlist(producer, ORDERS);
        long partitionBytes = quota.usedBytes() - idleBytes;
        quota.add(NO_OWNER, 2 * quota.limitBytes() - quota.usedBytes() - partitionBytes);

        assertThat(enlist(producer, BILLS).error()).isNull();
        assertRejected(enlist(producer, partitions(2, 3)), ErrorCode.POLICY_VIOLATION);
        assertThat(enlist(producer, ORDERS).error()).isNull();
    }

    @Test
    void successorWaitsThreeSecondsForStuckMarkersAndThenFencesTheOpenTransaction() {
        ProducerIdAndEpoch first = init();
        enlist(first, ORDERS);
        ProducerIdAndEpoch second = end(first, true, true).value();
        enlist(second, BILLS);

        after(2_999);
        init();
        assertThat(mustAbort(second, BILLS)).isFalse();
        after(1);
        init();
        assertThat(mustAbort(second, BILLS)).isTrue();

        commitMarkers();
        after(TIMEOUT_MS);
        assertThat(phase()).as("nothing is left to time out").isEqualTo(TransactionalIdState.Phase.COMPLETE_COMMIT);
    }

    @Test
    void shortTimeoutIsPostponedWhileThePreviousMarkersAreMissing() {
        ProducerIdAndEpoch first = apply(core.init(ID, 100, ProducerIdAndEpoch.NONE, spareId++, now()))
                .value();
        enlist(first, ORDERS);
        enlist(end(first, true, true).value(), BILLS);

        after(100);
        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.ONGOING);
        commitMarkers();
        after(1_000);
        assertThat(phase()).isEqualTo(TransactionalIdState.Phase.PREPARE_ABORT);
    }

    @Test
    void unusedEpochDoesNotAdmitAnAttemptWithALowerLockToken() {
        TransactSequence held = sequence(1, "a").toBuilder().setLockToken(7).build();
        ProducerIdAndEpoch attempt = apply(core.beginAttempt(ID, TIMEOUT_MS, held, NO_OWNER, spareId++, now()))
                .value();
        enlist(attempt, ORDERS);
        apply(core.end(new TransactionCore.End(ID, attempt, true, true, held), spareId++, now()));
        TransactSequence stale = held.toBuilder().setLockToken(6).build();

        assertRejected(core.beginAttempt(ID, TIMEOUT_MS, stale, NO_OWNER, spareId++, now()), ErrorCode.PRODUCER_FENCED);
    }

    @Test
    void epochThatARepeatedCommitHasReturnedIsGivenToNoAttempt() {
        ProducerIdAndEpoch attempt = begin(1, "a").value();
        enlist(attempt, ORDERS);
        apply(core.end(new TransactionCore.End(ID, attempt, true, true, sequence(1, "a")), -1, now()));
        commitMarkers();

        ProducerIdAndEpoch given = end(attempt, true, true).value();

        assertThat(begin(2, "b").value().epoch()).isGreaterThan(given.epoch());
    }

    @Test
    void commitThatReachesTheLastEpochCanBeRepeated() {
        var producer = new ProducerIdAndEpoch(7, ProducerIdAndEpoch.EPOCH_MAX - 1);
        core.replay(TransactionSerde.encode(
                ID,
                new TransactionalIdState(
                        ID, producer, ProducerIdAndEpoch.NONE, TIMEOUT_MS, nowMs, 1, null, null, null, 0, NO_OWNER)));
        enlist(producer, ORDERS);
        end(producer, true, true);

        assertThat(end(producer, true, true).value()).isEqualTo(new ProducerIdAndEpoch(7, producer.epoch() + 1));
    }

    /** Whether the id has an ongoing transaction, needs markers, is active, and permits early writes. */
    private List<Boolean> facts() {
        return List.of(
                core.hasOngoing(ID),
                core.needsMarkers(ID),
                !core.active().isEmpty(),
                core.permitsEarlyWrites(new Enlistment(ID, ProducerIdAndEpoch.NONE, ORDERS, false)));
    }

    private static Participants partitions(int from, int to) {
        var topic = new TopicId(new UUID(1, 1));
        return Participants.ofPartitions(IntStream.range(from, to)
                .mapToObj(number -> new PartitionId(topic, number))
                .toList());
    }

    private static TransactSequence sequence(long number, String digest) {
        return TransactSequence.newBuilder()
                .setSequence(number)
                .setDigest(ByteString.copyFromUtf8(digest))
                .build();
    }

    private static void assertRejected(TransactionDecision<?> decision, ErrorCode code) {
        assertThat(decision.error()).extracting(FlotillaError::code).isEqualTo(code);
        assertThat(decision.records()).isEmpty();
    }

    private EventTime now() {
        return new EventTime(TimeUnit.MILLISECONDS.toNanos(nowMs), nowMs);
    }

    private ProducerIdAndEpoch init() {
        return apply(core.init(ID, TIMEOUT_MS, ProducerIdAndEpoch.NONE, spareId++, now()))
                .value();
    }

    private TransactionDecision<ProducerIdAndEpoch> begin(long number, String digest) {
        return apply(core.beginAttempt(ID, TIMEOUT_MS, sequence(number, digest), NO_OWNER, spareId++, now()));
    }

    private TransactionDecision<Long> enlist(ProducerIdAndEpoch producer, Participants participants) {
        return apply(core.enlist(new Enlistment(ID, producer, participants, false), 1, now()));
    }

    private TransactionDecision<ProducerIdAndEpoch> end(
            ProducerIdAndEpoch producer, boolean commit, boolean bumpEpoch) {
        return apply(core.end(new TransactionCore.End(ID, producer, commit, bumpEpoch, null), spareId++, now()));
    }

    private boolean mustAbort(ProducerIdAndEpoch producer, Participants participant) {
        return apply(core.resolve(new OpenWrites(producer, OpenWrites.UNKNOWN_NUMBER, participant), 1, now()))
                .value();
    }

    private TransactionalIdState.Phase phase() {
        return core.describe(ID).value().phase();
    }

    private void commitMarkers() {
        assertThat(apply(core.onMarkersCommitted(ID, markers.remove(ID), now())).value())
                .isTrue();
    }

    private void after(long ms) {
        nowMs += ms;
        while (core.nextDeadlineNanos() <= now().nanos()) {
            apply(core.tick(now()));
        }
    }

    private void failOver() {
        core.release();
        core = new TransactionCore(SETTINGS, quota);
        log.forEach(core::replay);
        core.fenceBefore(restoredGeneration);
        apply(core.loaded(now()));
    }

    private void restoreCheckpoint() {
        restoredGeneration = 1;
        spareId = TransactionalProducerIds.of(100 + MetadataImage.REVISIONS_PER_RECOVERY, 0);
        markers.clear();
        failOver();
    }

    private <R> TransactionDecision<R> apply(TransactionDecision<R> decision) {
        log.addAll(decision.records());
        markers.putAll(decision.ended());
        return decision;
    }
}
