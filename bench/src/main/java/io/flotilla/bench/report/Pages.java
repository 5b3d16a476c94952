package io.flotilla.bench.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Origin;
import io.flotilla.bench.runner.Series;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes results into the Markdown of docs/benchmarks.md and the READMEs. */
final class Pages {
    /** The whole table and the paragraph below it. */
    private static final Pattern TABLE =
            Pattern.compile("(?m)^\\| Workload \\| Metric \\|.*\\n(?:\\|.*\\n)++\\nMeasured .*");

    /** The place of the queue table, which is empty until it has been measured. */
    private static final Pattern QUEUES = Pattern.compile("(?s)(?<=<!-- queue results -->\n).*?(?=<!-- end -->)");

    /** A README's row: labels, C2, two medians, two comparisons, and a comment with the workload, metric and peer. */
    private static final Pattern HEADLINE =
            Pattern.compile("(?m)^(\\|.*)(?:\\|[^|\\n]*){5}(<!-- ([a-z0-9-]+) (\\w+)(?: ([\\w-]+))? -->)");

    /** The version in the heading of a README's column. */
    private static final Pattern KAFKA_VERSION = Pattern.compile("(?<=\\| Kafka )\\d[\\d.]+");

    private Pages() {}

    /** Rewrites either all queue figures or all others, so that no figure of an earlier run stays among them. */
    static String update(String page, List<Measurement> results) {
        if (results.isEmpty()) {
            throw new IllegalArgumentException("there are no results; run: bench.sh table");
        }
        List<Measurement> shown =
                results.stream().filter(measured -> !measured.isWithdrawn()).toList();
        if (shown.isEmpty()) {
            throw new IllegalArgumentException(
                    "there are only keyed rows that saturated the machine; run: bench.sh table");
        }
        String table = String.join("\n", ResultTable.format(shown)) + "\n\n" + conditions(shown) + repetition(shown)
                + withdrawal(results);
        boolean queues = ResultTable.areQueues(results);
        String updated = queues
                ? QUEUES.matcher(page).replaceAll(Matcher.quoteReplacement("\n" + table + "\n\n"))
                : TABLE.matcher(KAFKA_VERSION.matcher(page).replaceAll(Matcher.quoteReplacement(kafkaVersion(results))))
                        .replaceAll(Matcher.quoteReplacement(table));
        return HEADLINE.matcher(updated)
                .replaceAll(row -> Matcher.quoteReplacement(
                        Measurement.isQueue(row.group(3)) == queues ? headline(row, shown) : row.group()));
    }

    /** The workloads whose figures an updated page lacks. */
    static List<String> unmeasured(String page, boolean queues) {
        return HEADLINE.matcher(page)
                .results()
                .filter(row -> row.group().contains(Verdict.NONE.label(isChinese(row.group(1)))))
                .map(row -> row.group(3))
                .filter(workload -> Measurement.isQueue(workload) == queues)
                .toList();
    }

    private static String headline(MatchResult row, List<Measurement> results) {
        String labels = row.group(1);
        String workload = row.group(3);
        String metric = row.group(4);
        String peer = Objects.requireNonNullElse(row.group(5), Variant.KAFKA.toString());
        String own = Variant.SYNCED.toString();
        boolean chinese = isChinese(labels);
        Measurement measured = results.stream()
                .filter(candidate ->
                        candidate.workload().equals(workload) && new Comparison(candidate, own, peer, metric).exists())
                .findFirst()
                .orElse(null);
        if (measured == null) {
            return "%s| – | – | – | %s | – %s".formatted(labels, Verdict.NONE.label(chinese), row.group(2));
        }
        String on = chinese ? "开" : "On";
        String off = chinese ? "关" : "Off";
        String cpu = ResultTable.cpuMetric(measured)
                .map(cost -> new Comparison(measured, own, peer, cost))
                .filter(Comparison::exists)
                .map(cost -> cost.format(chinese))
                .orElse("–");
        return "%s| %s | %s | %s | %s | %s %s"
                .formatted(
                        labels,
                        measured.isWithoutC2() ? off : on,
                        ResultTable.round(measured.median(Variant.SYNCED, metric)),
                        ResultTable.round(Series.median(measured.values(peer, metric))),
                        new Comparison(measured, own, peer, metric).format(chinese),
                        cpu,
                        row.group(2));
    }

    private static boolean isChinese(String text) {
        return text.codePoints().anyMatch(Character::isIdeographic);
    }

    private static String conditions(List<Measurement> results) {
        List<JsonNode> rounds =
                results.stream().flatMap(measured -> measured.rounds().stream()).toList();
        return String.format(
                Locale.ROOT,
                "Measured with %s at %s: %s cores, Java %s and Kafka %s, at a median load average of %.1f.",
                distinct(
                        results.stream()
                                .filter(measured -> !measured.values(Variant.KAFKA, Measurement.VALUE)
                                        .isEmpty())
                                .toList(),
                        measured -> "`--rounds="
                                + measured.values(Variant.KAFKA, Measurement.VALUE)
                                        .size() + " " + String.join(" ", measured.options()) + "`"),
                Origin.of(rounds.get(0)),
                distinct(rounds, round -> round.path("cores").asText()),
                distinct(rounds, round -> round.path("java").asText().split("[+-]", 2)[0]),
                kafkaVersion(results),
                Series.median(loadAverages(results)));
    }

    /** Counts what the first run alone would have claimed, so that a reader sees how much of it did not hold. */
    private static String repetition(List<Measurement> results) {
        List<Measurement> repeated = results.stream()
                .filter(measured -> measured.repeat().isPresent())
                .toList();
        if (repeated.isEmpty()) {
            return " There was no second run.";
        }
        List<Comparison> claims = repeated.stream()
                .flatMap(ResultTable::comparisons)
                .filter(compared -> compared.firstVerdict().isDecisive())
                .toList();
        long held = claims.stream()
                .filter(compared -> compared.verdict().isDecisive())
                .count();
        return " The second run confirmed " + held + " of the first run's " + claims.size() + " wins and losses."
                + (repeated.size() < results.size() ? " Rows with a single ratio had no second run." : "");
    }

    private static String withdrawal(List<Measurement> results) {
        List<Measurement> withdrawn =
                results.stream().filter(Measurement::isWithdrawn).toList();
        if (withdrawn.isEmpty()) {
            return "";
        }
        return String.format(
                Locale.ROOT,
                " Withdrawn: %s. At load averages of up to %.0f, they measured the wait for a core.",
                withdrawn.stream()
                        .map(measured -> "`" + measured.workload() + "`")
                        .collect(Collectors.joining(", ")),
                Collections.max(loadAverages(withdrawn)));
    }

    private static List<Double> loadAverages(List<Measurement> results) {
        return results.stream()
                .flatMap(measured -> measured.loadAverages().stream())
                .toList();
    }

    /** Releases up to 0.4.0 recorded no version, and ran 4.3.1. */
    private static String kafkaVersion(List<Measurement> results) {
        return results.get(0).rounds().get(0).path("kafka").asText("4.3.1");
    }

    private static <T> String distinct(List<T> items, Function<T, String> text) {
        return items.stream().map(text).distinct().collect(Collectors.joining(" or "));
    }
}
