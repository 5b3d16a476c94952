package io.flotilla.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.RestoreChecker.Version;
import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Partition a is restored up to offset 3, and b up to 1. */
class RestoreCheckerTest {
    private final List<Op> ops = new ArrayList<>();
    private long checkpoint;

    @Test
    void onlyASuffixAfterTheCheckpointMayBeLost() {
        Mop.Read[] all = {record(0), record(1), record(2), record(3)};
        send(0, all[0], all[1]);
        checkpoint = ops.size();
        send(0, all[2], all[3]);
        assertThat(restored(all[0], all[1], all[2]).records().violations()).isEmpty();
        finds(restored(all[0], all[1]).records(), "lost", "offset=2");
        finds(restored(all[0], all[0], record(9)).records(), "duplicate", "never sent");
        checkpoint = ops.size();
        finds(restored(all[0], all[1], all[2]).records(), "lost", "offset=3");
    }

    @Test
    void abortedRecordMustStayInvisible() {
        add(0, OpType.INVOKE, Act.SEND, Mop.Send.unknown("a", record(0).value()));
        add(0, OpType.FAIL, Act.SEND, Mop.Send.notApplied("a", record(0).value()));
        finds(restored(record(0)).records(), "aborted");
    }

    @Test
    void transactionsAreWholeWithTheirOffsetsAndInputs() {
        var debit = new Mop.Read("a", 0, Money.value(1, -5));
        var credit = new Mop.Read("b", 0, Money.value(1, 5));
        add(0, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.TRANSFER));
        add(1, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.TRANSFORM));
        send(0, debit, credit);
        add(1, OpType.OK, Act.POLL, debit);
        send(1, record(2));
        Map<String, Long> offsets = Map.of("a", 1L);
        assertThat(restored(debit, credit, record(2)).money(offsets).violations())
                .isEmpty();
        finds(restored(debit, record(2)).money(offsets), "torn", "do not add up: -5");
        finds(restored(debit, credit).money(offsets), "0 receipts instead of 1");
        finds(restored(debit, credit, record(2)).money(Map.of()), "1 receipts instead of 0");
        finds(restored(record(2)).money(offsets), "receipt without its input");
    }

    @Test
    void groupIsBetweenItsSavedCommitAndTheEnd() {
        add(0, OpType.OK, Act.COMMIT, job(2));
        checkpoint = ops.size();
        add(0, OpType.OK, Act.COMMIT, job(4));
        assertThat(restored().group(Map.of("a", 2L)).violations()).isEmpty();
        finds(restored().group(Map.of("a", 1L)), "lost commit");
        finds(restored().group(Map.of("a", 4L)), "ahead");
    }

    @Test
    void queueDeliversExactlyTheUnfinishedAndNewJobs() {
        add(0, OpType.OK, Act.ACKNOWLEDGE, new Mop.Ack("a", Mop.AckType.ACCEPT, List.of(0L)));
        checkpoint = ops.size();
        assertThat(restored(record(0), record(1))
                        .queue(Set.of(job(1), job(3), new Mop.Position("b", 1)))
                        .violations())
                .isEmpty();
        finds(restored(record(0), record(1)).queue(Set.of(job(0))), "delivered again", "lost job", "skipped a new job");
    }

    @Test
    void keysAreThoseOfOneRevisionSinceTheCheckpoint() {
        putBoth(1);
        putBoth(2);
        checkpoint = ops.size();
        putBoth(3);
        assertThat(keys(2, 2).violations()).isEmpty();
        assertThat(keys(3, 3).violations()).isEmpty();
        finds(keys(1, 1), "match no revision");
        finds(keys(2, 3), "match no revision");
    }

    @Test
    void emptyHistoryIsVacuous() {
        assertThat(restored()
                        .records()
                        .money(Map.of())
                        .group(Map.of())
                        .queue(Set.of())
                        .keys(Map.of())
                        .violations())
                .filteredOn(text -> text.startsWith("vacuous"))
                .hasSize(5);
    }

    private void putBoth(int revision) {
        String event = "events { entry { key: '%s' mod_revision: " + revision + " } }";
        add(0, OpType.INFO, Act.KV, new Mop.KvCall("Txn", "", "{revision: " + revision + "}", false, 0, 0));
        add(
                0,
                OpType.INFO,
                Act.KV,
                new Mop.KvCall("WatchKeys", "", "{" + event.formatted("x") + event.formatted("y") + "}", false, 0, 0));
    }

    private RestoreChecker keys(int x, int y) {
        return restored().keys(Map.of("x", new Version("", x), "y", new Version("", y)));
    }

    private static Mop.Read record(long offset) {
        return new Mop.Read("a", offset, Money.value(offset + 1, 0));
    }

    private static Mop.Position job(long offset) {
        return new Mop.Position("a", offset);
    }

    private void send(int process, Mop.Read... records) {
        add(
                process,
                OpType.INVOKE,
                Act.SEND,
                Stream.of(records)
                        .map(each -> Mop.Send.unknown(each.key(), each.value()))
                        .toArray(Mop[]::new));
        add(
                process,
                OpType.OK,
                Act.SEND,
                Stream.of(records)
                        .map(each -> Mop.Send.acked(each.key(), each.value(), each.offset()))
                        .toArray(Mop[]::new));
    }

    private void add(int process, OpType type, Act act, Mop... mops) {
        ops.add(new Op(ops.size(), process, type, act, List.of(mops), ops.size()));
    }

    private RestoreChecker restored(Mop.Read... log) {
        return new RestoreChecker(ops, checkpoint, List.of(log), Map.of("a", 3L, "b", 1L));
    }

    private static void finds(RestoreChecker checker, String... texts) {
        assertThat(checker.violations().toString()).contains(texts);
    }
}
