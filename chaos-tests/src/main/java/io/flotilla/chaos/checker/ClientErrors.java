package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.Workload;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Every error that a client of a history saw, also those that its scenario allows. */
public final class ClientErrors {
    /** Also matches a UUID, such as a member's id. */
    private static final Pattern NUMBER = Pattern.compile("[a-f]*\\d[\\da-f.,-]*");

    /**
     * Errors of one workload whose messages differ only in numbers.
     *
     * @param handled whether they are {@link Act#HANDLED_ERROR}s
     */
    public record Kind(String workload, boolean handled, int count, long firstNanos, String firstMessage) {}

    private final List<Kind> kinds;
    private final boolean recordsErrors;
    private final boolean recordsHandled;

    ClientErrors(IndexedHistory history) {
        record Key(String workload, boolean handled, String pattern) {}
        Map<Key, Kind> found = new LinkedHashMap<>();
        for (Op op : history.ops()) {
            for (Mop mop : op.mops()) {
                if (mop instanceof Mop.Failure(String message) && op.f() != Act.OUTAGE) {
                    String workload =
                            history.workload(op).map(Workload::toString).orElse("other clients");
                    boolean handled = op.f() == Act.HANDLED_ERROR;
                    found.merge(
                            new Key(workload, handled, NUMBER.matcher(message).replaceAll("")),
                            new Kind(workload, handled, 1, op.tNanos(), message),
                            (known, one) -> new Kind(
                                    workload, handled, known.count() + 1, known.firstNanos(), known.firstMessage()));
                }
            }
        }
        kinds = found.values().stream()
                .sorted(Comparator.comparing(Kind::handled).thenComparing(Kind::count, Comparator.reverseOrder()))
                .toList();
        // The formats that lack workloads lack errors too, and those that lack a setup lack handled errors.
        recordsErrors = history.declaresWorkloads() || !kinds.isEmpty();
        recordsHandled = !history.ops(Act.SETUP).isEmpty() || kinds.stream().anyMatch(Kind::handled);
    }

    /** The unhandled ones first, and among them the most frequent. */
    public List<Kind> kinds() {
        return kinds;
    }

    public int count() {
        return kinds.stream().mapToInt(Kind::count).sum();
    }

    /** The number of errors, by workload. */
    public String summary() {
        if (!recordsErrors) {
            return "unknown: this history records none";
        }
        Map<String, Integer> counts = new TreeMap<>();
        kinds.forEach(kind -> counts.merge(kind.workload(), kind.count(), Integer::sum));
        String text = String.format(Locale.ROOT, "%,d", count());
        if (!counts.isEmpty()) {
            text += counts.entrySet().stream()
                    .map(entry -> String.format(Locale.ROOT, "%,d of %s", entry.getValue(), entry.getKey()))
                    .collect(Collectors.joining(", ", ": ", ""));
        }
        if (counts.containsKey(Workload.HASTY.toString())) {
            text += " (hasty producers give up before a failover ends, on purpose)";
        }
        int handled = kinds.stream().filter(Kind::handled).mapToInt(Kind::count).sum();
        if (handled > 0) {
            text += String.format(Locale.ROOT, "; %,d were handled as the API prescribes, as by a retry", handled);
        }
        return recordsHandled ? text : text + "; handled errors are unknown, such as those that stubs retried";
    }
}
