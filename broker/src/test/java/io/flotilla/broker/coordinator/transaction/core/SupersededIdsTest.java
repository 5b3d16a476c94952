package io.flotilla.broker.coordinator.transaction.core;

import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which ids of the form PREFIX-SUBTASK-CHECKPOINT a new one deletes. A job keeps 16 that are superseded. */
class SupersededIdsTest {
    private static final long LIMIT_BYTES = 128 << 20;
    private static final long MINUTE_MS = 60_000;

    private final TransactionQuota quota = new TransactionQuota(QuotaUsage.singleThreaded(LIMIT_BYTES));
    private final TransactionCore core = new TransactionCore(new TransactionSettings(1_000, Long.MAX_VALUE), quota);
    private long nowMs;
    private long spareId;

    @ParameterizedTest
    @CsvSource({"0, 1", "8, 1", "9, 2", "15, 128"})
    void theMoreRoomIsLeftTheLongerASupersededIdStays(int free128ths, int minutes) {
        use("sink-0-", 1, 18, true);
        leaveFree(free128ths * (LIMIT_BYTES / 128) + 10_000);

        nowMs = minutes * MINUTE_MS - 1;
        assertThat(deletedBy("sink-1-1")).isEmpty();
        assertThat(deletedBy("sink-2-1")).containsExactly("sink-0-1");
    }

    @Test
    void nothingIsDeletedWhileAnEighthOfTheLimitIsFree() {
        use("sink-0-", 1, 18, true);
        leaveFree(LIMIT_BYTES / 8);
        nowMs += 1_000 * MINUTE_MS;

        assertThat(deletedBy("sink-0-19")).isEmpty();
    }

    @Test
    void aNewIdDeletesAFewOfTheOldestOfItsOwnJobEvenAboveTheLimit() {
        use("sink-0-", 1, 37, true);
        leaveFree(0);
        nowMs += MINUTE_MS;

        assertThat(core.init("other-0-1", 1_000, ProducerIdAndEpoch.NONE, spareId++, now())
                        .error()
                        .code())
                .isEqualTo(ErrorCode.POLICY_VIOLATION);
        leaveFree(-LIMIT_BYTES);
        assertThat(deletedBy("sink-1-1")).hasSize(16).startsWith("sink-0-1");
        assertThat(deletedBy("sink-2-1")).containsExactly("sink-0-17", "sink-0-18", "sink-0-19", "sink-0-20");
    }

    @Test
    void theLastCommitAndAnIdThatWasUsedAgainStay() {
        use("sink-0-", 1, 3, true);
        use("sink-0-", 1, 1, true);
        use("sink-0-", 4, 21, false);
        leaveFree(10_000);
        nowMs += MINUTE_MS;

        assertThat(deletedBy("sink-0-22")).containsExactly("sink-0-2", "sink-0-4");
    }

    @Test
    void idsThatStartTogetherDoNotSupersedeEachOther() {
        for (int number = 0; number < 40; number++) {
            core.init("pool-0-" + number, 1_000, ProducerIdAndEpoch.NONE, spareId++, now());
        }
        leaveFree(10_000);
        nowMs += MINUTE_MS;

        assertThat(deletedBy("pool-0-40")).isEmpty();
    }

    private void use(String series, int first, int last, boolean commit) {
        for (int number = first; number <= last; number++, nowMs++) {
            String id = series + number;
            ProducerIdAndEpoch producer = core.init(id, 1_000, ProducerIdAndEpoch.NONE, spareId++, now())
                    .value();
            if (commit) {
                core.enlist(new Enlistment(id, producer, Participants.ofGroup("g"), false), 1, now());
                var ended = core.end(new TransactionCore.End(id, producer, true, true, null), spareId++, now())
                        .ended();
                core.onMarkersCommitted(id, ended.get(id), now());
            }
        }
    }

    private void leaveFree(long bytes) {
        quota.add(NO_OWNER, LIMIT_BYTES - bytes - quota.usedBytes());
    }

    private List<String> deletedBy(String newId) {
        var decision = core.init(newId, 1_000, ProducerIdAndEpoch.NONE, spareId++, now());
        nowMs++;
        assertThat(decision.error()).isNull();
        return decision.records().stream()
                .filter(record -> record.value() == null)
                .map(record -> new String(record.key(), UTF_8))
                .toList();
    }

    private EventTime now() {
        return new EventTime(nowMs * 1_000_000, nowMs);
    }
}
