package io.flotilla.chaos.report;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Describes the content of an operation in one line. */
final class OpText {
    private static final int PARTS_MAX = 6;

    private OpText() {}

    /**
     * Describes at most six micro-operations, preferring those whose partition and offset are mentioned in
     * {@code subject}. A poll can hold thousands.
     */
    static String of(Op op, String subject) {
        List<String> words = List.of(subject.split("[^\\w.-]+", -1));
        List<Mop> shown = prefer(op.mops(), mop -> mop instanceof Mop.AtOffset at && words.contains(at.key()));
        if (shown.size() > PARTS_MAX) {
            shown = prefer(shown, mop -> mop instanceof Mop.AtOffset at && words.contains(Long.toString(at.offset())));
        }
        int omitted = op.mops().size() - Math.min(shown.size(), PARTS_MAX);
        return shown.stream()
                .limit(PARTS_MAX)
                .map(OpText::describe)
                .collect(Collectors.joining("; ", "", omitted > 0 ? " (and " + omitted + " more)" : ""));
    }

    private static List<Mop> prefer(List<Mop> mops, Predicate<Mop> relevant) {
        List<Mop> matches = mops.stream().filter(relevant).toList();
        return matches.isEmpty() ? mops : matches;
    }

    private static String describe(Mop mop) {
        if (mop instanceof Mop.Send send) {
            return send.key() + " value " + send.value()
                    + switch (send.outcome()) {
                        case ACKED -> " at " + send.offset();
                        case NOT_APPLIED -> " rejected";
                        case UNKNOWN -> "";
                    };
        } else if (mop instanceof Mop.Read read) {
            return read.key() + " value " + read.value() + " at " + read.offset();
        } else if (mop instanceof Mop.Position position) {
            return position.key() + (position.offset() < 0 ? "" : " offset " + position.offset());
        } else if (mop instanceof Mop.Ack ack) {
            return ack.key() + " " + ack.type().name().toLowerCase(Locale.ROOT) + " " + ack.offsets();
        } else if (mop instanceof Mop.StateEpoch state) {
            return state.key() + " state epoch " + state.epoch();
        } else if (mop instanceof Mop.Leader leader) {
            return leader.key() + " node " + leader.node() + " epoch " + leader.epoch();
        } else if (mop instanceof Mop.Fault fault) {
            return fault.name() + " " + fault.nodes() + " " + fault.detail();
        }
        return mop instanceof Mop.Failure failure ? failure.message() : mop.toString();
    }
}
