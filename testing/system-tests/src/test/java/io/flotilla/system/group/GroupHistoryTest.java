package io.flotilla.system.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.TopicPartition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each violation that GroupHistory must report, and similar histories that it must accept. */
@Tag("unit")
class GroupHistoryTest {
    private static final int KEYS = 1;
    private static final int A = 1;
    private static final int B = 2;
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final List<Op> ops = new ArrayList<>();
    private final Map<TopicPartition, List<Integer>> acknowledged = new HashMap<>();

    @Test
    void gracefulHandoverIsAccepted() {
        assigned(A).reads(A, 0, 0, 1).commits(A, 2).revokes(A);
        assigned(B).reads(B, 2, 2, 3).revokes(B);
        acknowledged.put(PARTITION, List.of(0, 1, 2, 3));
        assertThat(result()).isEqualTo(new GroupHistory.Result(4, 0, List.of()));
    }

    @Test
    void uncommittedRecordsOfAKilledMemberMayBeRedelivered() {
        assigned(A).reads(A, 0, 0, 1).commits(A, 1).dies(A);
        assigned(B).reads(B, 1, 1, 2);
        assertThat(result()).isEqualTo(new GroupHistory.Result(3, 1, List.of()));
    }

    @Test
    void recordsOfALiveMemberMustNotBeRedelivered() {
        assigned(A).reads(A, 0, 0, 1).revokes(A).assigned(B);
        reads(B, 1, 1, 2);
        assertThat(violations())
                .singleElement()
                .asString()
                .contains("already delivered to member 1, which was not killed");
    }

    @Test
    void committedRecordsMustNotBeRedelivered() {
        assigned(A).reads(A, 0, 0, 1).commits(A, 2).dies(A);
        assigned(B).reads(B, 1, 1, 2);
        assertThat(violations()).singleElement().asString().contains("2 was committed");
    }

    @Test
    void twoOwnersAreReported() {
        assigned(A).assigned(B);
        assertThat(violations()).singleElement().asString().contains("still owned by member 1");
    }

    @Test
    void assignmentBeforeTheOwnerIsKilledIsReported() {
        assigned(A).assigned(B).dies(A);
        assertThat(violations()).singleElement().asString().contains("still owned by member 1");
    }

    @Test
    void readAfterRevocationIsReported() {
        assigned(A).reads(A, 0, 0).revokes(A).reads(A, 1, 1);
        assertThat(violations()).singleElement().asString().contains("owned by no member");
    }

    @Test
    void readByThePreviousOwnerIsReported() {
        assigned(A).reads(A, 0, 0).revokes(A).assigned(B);
        reads(B, 1, 1).reads(A, 2, 2).reads(B, 3, 3);
        assertThat(violations()).anyMatch(violation -> violation.contains("owned by member 2"));
    }

    @Test
    void skippedOffsetIsReported() {
        assigned(A).reads(A, 0, 0).reads(A, 2, 2);
        assertThat(violations()).anyMatch(violation -> violation.contains("the first undelivered offset is 1"));
    }

    @Test
    void newOwnerThatSkipsUndeliveredRecordsIsReported() {
        assigned(A).reads(A, 0, 0).dies(A).assigned(B).reads(B, 3, 3);
        assertThat(violations()).anyMatch(violation -> violation.contains("the first undelivered offset is 1"));
    }

    @Test
    void rewindWithinAnAssignmentIsReported() {
        assigned(A).reads(A, 0, 0, 1).reads(A, 1, 1);
        assertThat(violations()).anyMatch(violation -> violation.contains("expected offset 2"));
    }

    @Test
    void reorderingWithinAKeyIsReported() {
        assigned(A).reads(A, 0, 1, 0);
        assertThat(violations()).anyMatch(violation -> violation.contains("expected record 0 of this key, not 1"));
    }

    @Test
    void gapWithinAKeyIsReported() {
        assigned(A).reads(A, 0, 0, 2);
        assertThat(violations()).singleElement().asString().contains("expected record 1 of this key, not 2");
    }

    @Test
    void differentRecordOnRedeliveryIsReported() {
        assigned(A).reads(A, 0, 0).dies(A).assigned(B).reads(B, 0, 1);
        assertThat(violations()).singleElement().asString().contains("the offset held another record before");
    }

    @Test
    void commitBelowAnEarlierCommitOrBeyondTheDeliveredRecordsIsReported() {
        assigned(A).reads(A, 0, 0, 1).commits(A, 2).commits(A, 1);
        assertThat(violations()).singleElement().asString().contains("2 was committed before");
        commits(A, 3);
        assertThat(violations()).hasSize(2).last().asString().contains("no member had read that far");
    }

    @Test
    void evictionOfALiveMemberIsReported() {
        assigned(A).add(A, OpType.INFO, Act.GROUP_REVOKE, position(-1));
        assertThat(violations()).singleElement().asString().contains("a live member was evicted");
    }

    @Test
    void leavingWithoutRevocationIsReported() {
        assigned(A);
        assertThat(GroupHistory.check(ops, KEYS, acknowledged).violations())
                .containsExactly("member 1 left without revoking t-0");
    }

    @Test
    void unreadAcknowledgedTailIsReported() {
        assigned(A).reads(A, 0, 0);
        acknowledged.put(PARTITION, List.of(0, -1, 1));
        assertThat(violations()).containsExactly("t-0: 1 was acknowledged at offset 2, and nothing was read there");
    }

    @Test
    void unreadPartitionIsReported() {
        acknowledged.put(new TopicPartition("t", 3), List.of(0));
        assertThat(violations()).containsExactly("t-3: 0 was acknowledged at offset 0, and nothing was read there");
    }

    private GroupHistoryTest assigned(int member) {
        return add(member, OpType.OK, Act.GROUP_ASSIGN, position(-1));
    }

    private GroupHistoryTest revokes(int member) {
        return add(member, OpType.OK, Act.GROUP_REVOKE, position(-1));
    }

    private GroupHistoryTest reads(int member, long offset, int... numbers) {
        Mop[] reads = new Mop[numbers.length];
        Arrays.setAll(reads, i -> new Mop.Read(PARTITION.toString(), offset + i, numbers[i]));
        return add(member, OpType.OK, Act.POLL, reads);
    }

    private GroupHistoryTest commits(int member, long offset) {
        return add(member, OpType.OK, Act.COMMIT, position(offset));
    }

    private GroupHistoryTest dies(int member) {
        return add(member, OpType.OK, Act.KILL);
    }

    private GroupHistoryTest add(int member, OpType type, Act act, Mop... mops) {
        ops.add(new Op(ops.size(), member, type, act, List.of(mops), ops.size()));
        return this;
    }

    private static Mop position(long offset) {
        return new Mop.Position(PARTITION.toString(), offset);
    }

    /** Kills both members at the end, so that a history need not revoke their partitions. */
    private GroupHistory.Result result() {
        return GroupHistory.check(dies(A).dies(B).ops, KEYS, acknowledged);
    }

    private List<String> violations() {
        return result().violations();
    }
}
