package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static io.flotilla.chaos.history.OpType.INFO;
import static io.flotilla.chaos.history.OpType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import org.junit.jupiter.api.Test;

/** Each group anomaly, and a similar history that passes. */
class GroupAnomaliesTest {
    /** Of four records, member 1 has read two and committed one. */
    private static HistoryBuilder group() {
        return new HistoryBuilder()
                .sent(0, 0, 0)
                .sent(0, 1, 1)
                .sent(0, 2, 2)
                .sent(0, 3, 3)
                .polls(9, at(0, 0), at(1, 1), at(2, 2), at(3, 3))
                .runs(1, Workload.GROUP)
                .runs(2, Workload.GROUP)
                .isAssigned(1)
                .polls(1, at(0, 0), at(1, 1))
                .commits(1, 1, OK);
    }

    private static HistoryBuilder takeOver(HistoryBuilder run, long offset) {
        return run.isAssigned(2).polls(2, at(offset, offset)).commits(2, offset + 1, OK);
    }

    @Test
    void resumingBelowAnAcknowledgedCommitIsARewind() {
        assertThat(takeOver(group().revokes(1, OK), 0).anomalies()).containsOnly(AnomalyKind.GROUP_REWIND);
        assertThat(takeOver(group().revokes(1, OK), 1).anomalies()).isEmpty();
    }

    @Test
    void resumingAtAnUncommittedOffsetIsASkip() {
        assertThat(takeOver(group().revokes(1, OK), 2).anomalies()).containsOnly(AnomalyKind.GROUP_SKIP);
        assertThat(takeOver(group().commits(1, 2, INFO).revokes(1, INFO), 2).anomalies())
                .isEmpty();
        assertThat(takeOver(group().commits(1, 2, INFO).revokes(1, INFO), 1).anomalies())
                .isEmpty();
    }

    @Test
    void committingPastAnUndeliveredRecordIsASkip() {
        assertThat(group().commits(1, 3, OK).anomalies()).containsOnly(AnomalyKind.GROUP_SKIP);
        assertThat(group().commits(1, 2, OK).anomalies()).isEmpty();
    }

    @Test
    void offsetJumpWithoutARebalanceIsASkipOrARewind() {
        assertThat(group().polls(1, at(3, 3)).anomalies()).containsOnly(AnomalyKind.GROUP_SKIP);
        assertThat(group().polls(1, at(1, 1)).anomalies()).containsOnly(AnomalyKind.GROUP_REWIND);
        assertThat(group().polls(1, at(2, 2)).anomalies()).isEmpty();
        assertThat(group().revokes(1, INFO).isAssigned(1).polls(1, at(1, 1)).anomalies())
                .isEmpty();
    }

    @Test
    void twoOwnersAtOnceViolateOwnership() {
        assertThat(takeOver(group(), 1).polls(1, at(2, 2)).revokes(1, OK).anomalies())
                .containsOnly(AnomalyKind.GROUP_OWNERSHIP);
        assertThat(takeOver(group(), 1).polls(1, at(2, 2)).revokes(1, INFO).anomalies())
                .isEmpty();
    }

    @Test
    void readAfterRevocationViolatesOwnership() {
        assertThat(group().revokes(1, INFO).polls(1, at(2, 2)).anomalies()).containsOnly(AnomalyKind.GROUP_OWNERSHIP);
        assertThat(group().polls(1, at(2, 2)).revokes(1, INFO).anomalies()).isEmpty();
    }

    @Test
    void acceptedCommitOfThePreviousOwnerIsStale() {
        assertThat(takeOver(group(), 1).commits(1, 2, OK).anomalies())
                .containsOnly(AnomalyKind.GROUP_OWNERSHIP, AnomalyKind.GROUP_STALE_COMMIT);
        assertThat(takeOver(group(), 1).commits(1, 2, INFO).anomalies()).isEmpty();
    }

    @Test
    void aCommitMayBeConfirmedAfterTheNextAssignment() {
        Mop offset = new Mop.Position(HistoryBuilder.KEY, 2);
        assertThat(takeOver(group().add(1, OpType.INVOKE, Act.COMMIT, offset), 2)
                        .add(1, OK, Act.COMMIT, offset)
                        .anomalies())
                .isEmpty();
    }

    @Test
    void groupsAreIndependent() {
        assertThat(group().runs(3, Workload.CONSUME)
                        .isAssigned(3)
                        .polls(3, at(0, 0))
                        .commits(3, 1, OK)
                        .revokes(1, OK)
                        .anomalies())
                .isEmpty();
    }
}
