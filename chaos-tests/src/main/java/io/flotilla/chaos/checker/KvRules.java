package io.flotilla.chaos.checker;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.flotilla.sim.kv.KvCall;
import io.flotilla.sim.kv.KvChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Runs the simulator's checker on the calls of the key-value store. */
final class KvRules {
    private static final int TRANSACTIONS_MIN = 30;

    private KvRules() {}

    /** Returns a summary; empty if the history has no such calls. */
    static Optional<String> check(List<Op> ops, Findings findings) {
        List<KvCall> calls = new ArrayList<>();
        long healedNanos = Long.MIN_VALUE;
        long writtenNanos = Long.MIN_VALUE;
        for (Op op : ops) {
            healedNanos = op.f() == Op.Act.FAULT_END ? op.tNanos() : healedNanos;
            for (Mop mop : op.f() == Op.Act.KV ? op.mops() : List.<Mop>of()) {
                if (mop instanceof Mop.KvCall call) {
                    calls.add(parse(call));
                    boolean written =
                            call.method().equals("Txn") && !call.response().isEmpty();
                    writtenNanos = written
                            ? Math.max(writtenNanos, op.tNanos() - (call.endNanos() - call.startNanos()))
                            : writtenNanos;
                } else {
                    findings.add(AnomalyKind.CLIENT_ERROR, mop.toString(), List.of(op.idx()));
                }
            }
        }
        if (calls.isEmpty()) {
            return Optional.empty();
        }
        List<WatchKeysResponse> witness = calls.stream()
                .filter(call -> call.request() instanceof WatchKeysRequest watch
                        && watch.getKey().isEmpty())
                .map(call -> (WatchKeysResponse) Objects.requireNonNull(call.response()))
                .toList();
        KvChecker.Counts counts = KvChecker.check(
                witness, calls, (rule, text) -> findings.add(AnomalyKind.NONLINEARIZABLE, rule + ": " + text));
        if (writtenNanos <= healedNanos) {
            findings.add(AnomalyKind.UNAVAILABLE, "the key-value store accepted no write after the last fault");
        }
        if (counts.transactions() < TRANSACTIONS_MIN || counts.locks() == 0 || counts.beyondWitness() > 0) {
            findings.add(AnomalyKind.VACUOUS, "too few calls of the key-value store were checked: " + counts);
        }
        return Optional.of("%,d transactions, %,d reads, %,d watch updates, %,d locks and %,d expired leases checked"
                .formatted(
                        counts.transactions(),
                        counts.reads(),
                        counts.watchUpdates(),
                        counts.locks(),
                        counts.expiredLeases()));
    }

    static KvCall parse(Mop.KvCall call) {
        String response = call.response();
        return new KvCall(
                parse(call.method() + "Request", call.request()),
                response.isEmpty()
                        ? null
                        : parse(call.method() + "Response", response.substring(1, response.length() - 1)),
                call.notApplied(),
                call.startNanos(),
                call.endNanos());
    }

    private static Message parse(String type, String text) {
        try {
            return TextFormat.parse(
                    text,
                    Class.forName(GetRequest.class.getPackageName() + "." + type)
                            .asSubclass(Message.class));
        } catch (ClassNotFoundException | TextFormat.ParseException e) {
            throw new IllegalArgumentException("not a " + type + ": " + text, e);
        }
    }
}
