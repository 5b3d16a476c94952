package io.flotilla.bench.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Origin;
import io.flotilla.bench.runner.Series;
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
    /** The whole table and the sentence below it. */
    private static final Pattern TABLE =
            Pattern.compile("(?m)^\\| Workload \\| Metric \\|.*\\n(?:\\|.*\\n)++\\nMeasured .*");

    /** The place of the queue table, which is empty until it has been measured. */
    private static final Pattern QUEUES = Pattern.compile("(?s)(?<=<!-- queue results -->\n).*?(?=<!-- end -->)");

    /** A README's row: labels, two medians, verdict, CPU ratio, and a comment with the workload, metric and peer. */
    private static final Pattern HEADLINE =
            Pattern.compile("(?m)^(\\|.*)(?:\\|[^|\\n]*){4}(<!-- ([a-z0-9-]+) (\\w+)(?: (\\w+))? -->)");

    /** The version in the heading of a README's column. */
    private static final Pattern KAFKA_VERSION = Pattern.compile("(?<=\\| Kafka )\\d[\\d.]+");

    private enum Verdict {
        WIN("win", "领先"),
        LOSS("loss", "落后"),
        TIE("tie", "持平"),
        NONE("not measured", "尚未测量");

        private final String english;
        private final String chinese;

        Verdict(String english, String chinese) {
            this.english = english;
            this.chinese = chinese;
        }

        static Verdict of(Measurement measured, String variant, String peer, String metric) {
            double ratio = measured.ratio(variant, peer, metric);
            if (measured.ties(variant, peer, metric)) {
                return TIE;
            }
            boolean higherIsBetter =
                    metric.equals(Measurement.VALUE) && measured.unit().endsWith("/s");
            return (ratio > 1) == higherIsBetter ? WIN : LOSS;
        }

        String inLanguageOf(String label) {
            return label.codePoints().anyMatch(Character::isIdeographic) ? chinese : english;
        }
    }

    private Pages() {}

    /** Rewrites either all queue figures or all others, so that no figure of an earlier run stays among them. */
    static String update(String page, List<Measurement> results) {
        if (results.isEmpty()) {
            throw new IllegalArgumentException("there are no results; run: bench.sh table");
        }
        String table =
                String.join("\n", ResultTable.format(results)) + "\n\n" + conditions(results) + repetition(results);
        boolean queues = ResultTable.areQueues(results);
        String updated = queues
                ? QUEUES.matcher(page).replaceAll(Matcher.quoteReplacement("\n" + table + "\n\n"))
                : TABLE.matcher(KAFKA_VERSION.matcher(page).replaceAll(Matcher.quoteReplacement(kafkaVersion(results))))
                        .replaceAll(Matcher.quoteReplacement(table));
        return HEADLINE.matcher(updated)
                .replaceAll(row -> Matcher.quoteReplacement(
                        Measurement.isQueue(row.group(3)) == queues ? headline(row, results) : row.group()));
    }

    /** The workloads whose figures an updated page lacks. */
    static List<String> unmeasured(String page, boolean queues) {
        return HEADLINE.matcher(page)
                .results()
                .filter(row -> row.group().contains(Verdict.NONE.inLanguageOf(row.group(1))))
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
        Measurement measured = results.stream()
                .filter(candidate ->
                        candidate.workload().equals(workload) && !Double.isNaN(candidate.ratio(own, peer, metric)))
                .findFirst()
                .orElse(null);
        if (measured == null) {
            return "%s| – | – | %s | – %s".formatted(labels, Verdict.NONE.inLanguageOf(labels), row.group(2));
        }
        String cpu = ResultTable.cpuMetric(measured)
                .map(cost -> ResultTable.ratio(measured, own, peer, cost, Verdict.TIE.inLanguageOf(labels)))
                .orElse("–");
        return "%s| %s | %s | %s | %s %s"
                .formatted(
                        labels,
                        ResultTable.round(measured.median(Variant.SYNCED, metric)),
                        ResultTable.round(Series.median(measured.values(peer, metric))),
                        Verdict.of(measured, own, peer, metric).inLanguageOf(labels),
                        cpu,
                        row.group(2));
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
                Series.median(rounds.stream()
                        .map(round -> round.path("load").asDouble())
                        .toList()));
    }

    private static String repetition(List<Measurement> results) {
        return results.stream().allMatch(measured -> measured.repeat().isPresent())
                ? " A second run repeated every win and loss."
                : "";
    }

    /** Releases up to 0.4.0 recorded no version, and ran 4.3.1. */
    private static String kafkaVersion(List<Measurement> results) {
        return results.get(0).rounds().get(0).path("kafka").asText("4.3.1");
    }

    private static <T> String distinct(List<T> items, Function<T, String> text) {
        return items.stream().map(text).distinct().collect(Collectors.joining(" or "));
    }
}
