package io.flotilla.broker.coordinator.transaction.core;

import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;
import static io.flotilla.model.transaction.ProducerIdAndEpoch.EPOCH_MAX;
import static io.flotilla.model.transaction.ProducerIdAndEpoch.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState.Phase;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What InitProducerId keeps of an id that exists, and whose ids make room for one that does not. */
class InitProducerIdTest {
    private static final int TIMEOUT_MS = 60_000;
    private static final long LIMIT_BYTES = 100_000;
    private static final long ALICE = 1;
    private static final long BOB = 2;
    private static final long CAROL = 3;

    private final QuotaUsage<Long> usage = QuotaUsage.singleThreaded(LIMIT_BYTES);
    private final TransactionCore core =
            new TransactionCore(new TransactionSettings(TIMEOUT_MS, Long.MAX_VALUE), new TransactionQuota(usage));
    private long nowMs;
    private long spareId;

    @Test
    void lateRetryKeepsTheOutcomeOfItsEpochAndOnlyANewEpochForgetsIt() {
        ProducerIdAndEpoch first = bump(NONE);
        ProducerIdAndEpoch second = bump(first);
        var enlistment = new Enlistment("a", second, Participants.ofGroup("g"), false);
        var commit = new TransactionCore.End("a", second, true, false, null);
        core.enlist(enlistment, 1, now());
        core.onMarkersCommitted("a", core.end(commit, spareId++, now()).ended().get("a"), now());

        assertThat(bump(first)).isEqualTo(second);
        assertThat(core.end(commit, spareId++, now()).error()).isNull();
        assertThat(core.permitsEarlyWrites(enlistment)).isFalse();

        bump(second);
        assertThat(core.describe("a").value().phase()).isEqualTo(Phase.EMPTY);
    }

    @Test
    void retryOfTheBumpToTheLastEpochReturnsThatEpoch() {
        ProducerIdAndEpoch producer = bump(NONE);
        for (int epoch = 1; epoch < EPOCH_MAX; epoch++) {
            producer = bump(producer);
        }
        var last = new ProducerIdAndEpoch(producer.id(), EPOCH_MAX);

        assertThat(List.of(bump(producer), bump(producer))).containsOnly(last);
    }

    @Test
    void holderOfALockMayInitializeAgainWithTheSameToken() {
        core.init("a", TIMEOUT_MS, NONE, 8, NO_OWNER, spareId++, now());

        assertThat(core.init("a", TIMEOUT_MS, NONE, 8, NO_OWNER, spareId++, now())
                        .error())
                .isNull();
    }

    @Test
    void idCountsAgainstTheFirstPrincipalThatInitializesIt() {
        List.of(NO_OWNER, ALICE, BOB).forEach(owner -> init("a", owner));

        assertThat(usage.of(ALICE)).isPositive().isEqualTo(usage.total());
    }

    @Test
    void newIdAtTheLimitDisplacesAnIdleOneOfItsOwnPrincipalOnly() {
        init("a", ALICE);
        init("b", BOB);
        usage.add(BOB, LIMIT_BYTES - usage.total());
        nowMs += TransactionSettings.EARLY_EXPIRATION_MS;

        assertThat(init("c", BOB).error()).isNull();
        assertThat(init("d", BOB).error().code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(core.list().value()).extracting(TransactionalIdState::id).containsExactly("a", "c");
    }

    @Test
    void newIdAtTheEndOfTheReserveDisplacesAnIdleOneOfAPrincipalAboveItsShare() {
        init("a", ALICE);
        init("b", BOB);
        usage.add(BOB, LIMIT_BYTES / 2);
        usage.add(NO_OWNER, LIMIT_BYTES + LIMIT_BYTES / 4 - usage.total() - usage.of(ALICE));
        nowMs += TransactionSettings.EARLY_EXPIRATION_MS;

        assertThat(init("c", CAROL).error()).isNull();
        assertThat(core.list().value()).extracting(TransactionalIdState::id).containsExactly("a", "c");
    }

    private ProducerIdAndEpoch bump(ProducerIdAndEpoch expected) {
        return core.init("a", TIMEOUT_MS, expected, spareId++, now()).value();
    }

    private TransactionDecision<ProducerIdAndEpoch> init(String id, long owner) {
        return core.init(id, TIMEOUT_MS, NONE, 0, owner, spareId++, now());
    }

    private EventTime now() {
        return new EventTime(nowMs * 1_000_000, nowMs);
    }
}
