package io.flotilla.chaos.report;

import io.flotilla.chaos.checker.Anomaly;
import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.Availability;
import io.flotilla.chaos.checker.Availability.Lane;
import io.flotilla.chaos.checker.FaultWindow;
import io.flotilla.chaos.checker.Statistics;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.history.Op;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Writes a run's report as one HTML file without scripts or external assets. Every list in it is capped. */
public final class HtmlReport {
    static final int FAULTS_MAX = 100;
    private static final int PARTITIONS_MAX = 16;
    private static final int OPS_MAX = 12;
    private static final int ERRORS_MAX = 20;
    private static final String HEAD = """
            <!doctype html><html lang=en><meta charset=utf-8>
            <meta name=viewport content="width=device-width,initial-scale=1">
            <meta http-equiv=Content-Security-Policy content="default-src 'none'; style-src 'unsafe-inline'">
            <title>%s: Flotilla chaos report</title>
            <style>
            body{font:14px/1.5 system-ui,sans-serif;color:#1f2933;max-width:1200px;margin:24px auto;padding:0 16px}
            h1{font-size:22px} h2{font-size:18px;margin:28px 0 4px} h3{font-size:15px;margin:18px 0 6px}
            h1,summary,code{overflow-wrap:anywhere} code{font-size:12px} summary{cursor:pointer} a{color:inherit}
            .verdict{padding:12px 16px;border-radius:6px;font-size:16px;font-weight:600}
            .good{background:#dcf5e3;color:#14532d} .bad{background:#fde0e0;color:#8f1414} .slow{background:#fdeec8}
            .note,dt{color:#5b6773;font-weight:400} p.note{margin:4px 0 10px}
            dl{display:grid;grid-template-columns:max-content auto;gap:2px 20px} dd{margin:0}
            table{border-collapse:collapse;margin:6px 0 12px} details{margin:6px 0} details,figure{overflow-x:auto}
            td,th{padding:3px 12px;border-bottom:1px solid #e1e6eb;text-align:left;vertical-align:top}
            .n{text-align:right;white-space:nowrap} figure{margin:0} svg{min-width:900px;font-size:11px}
            </style>""";

    private final Markup html = new Markup();
    private final List<Op> ops;
    private final Verdict verdict;

    private HtmlReport(List<Op> ops, Verdict verdict) {
        this.ops = ops;
        this.verdict = verdict;
    }

    /** Creates or replaces the file. */
    public static void write(Path file, String title, List<Op> ops, Verdict verdict) throws IOException {
        Files.write(file, new HtmlReport(ops, verdict).render(title).getBytes(StandardCharsets.UTF_8));
    }

    private String render(String title) {
        List<String> all = verdict.availability().lanes().stream()
                .map(Lane::key)
                .distinct()
                .toList();
        List<String> keys = all.stream().limit(PARTITIONS_MAX).toList();
        html.add(HEAD, title);
        html.add("<h1>%s</h1>", title);
        summary();
        if (!ops.isEmpty()) {
            new Timeline(html, ops, verdict.availability()).draw(keys);
        }
        html.omitted(all.size(), PARTITIONS_MAX, "partitions");
        if (!verdict.examples().isEmpty()) {
            html.add("<h2>Anomalies</h2>");
            verdict.counts().forEach((kind, count) -> anomalies(kind, count, ""));
            verdict.expected().forEach((kind, count) -> anomalies(kind, count, ", expected"));
        }
        outages(keys);
        if (!verdict.clientErrors().isEmpty()) {
            html.add("<h2>Client errors</h2>");
            operations(verdict.clientErrors(), ERRORS_MAX, "");
        }
        return html.toString();
    }

    private void summary() {
        if (verdict.holds()) {
            html.add("<p class='verdict good'>%s</p>", verdict.summary());
        } else {
            html.add("<p class='verdict bad'>FAILS:");
            verdict.counts().forEach((kind, count) -> html.add("<a href='#%s'>%s</a>&nbsp;(%,d)", kind, kind, count));
            html.add("</p>");
        }
        Statistics statistics = verdict.statistics();
        html.add(
                "<dl><dt>Records<dd>%,d acknowledged, %,d with unknown outcome, %,d rejected; %,d reads",
                statistics.acked(), statistics.unknown(), statistics.notApplied(), statistics.reads());
        verdict.transactions().ifPresent(outcomes -> html.add("<dt>Transactions<dd>%s", outcomes));
        verdict.queues().forEach(outcomes -> html.add("<dt>Jobs<dd>%s", outcomes));
        html.add("<dt>Faults<dd>%d", verdict.availability().faults().size());
        html.add(
                "<dt>Leader changes<dd>%d of partitions, %d of the controller",
                statistics.partitionLeaderChanges(), statistics.controllerChanges());
        html.add(
                "<dt>Failover target<dd>%s<dt>Client errors<dd>%,d</dl>",
                verdict.target(), verdict.clientErrors().size());
    }

    private void anomalies(AnomalyKind kind, int count, String remark) {
        html.add("<h3 id='%s'>%s (%,d%s) <span class=note>%s</span></h3>", kind, kind, count, remark, kind.meaning());
        List<Anomaly> examples = verdict.examples().stream()
                .filter(anomaly -> anomaly.kind() == kind)
                .toList();
        for (Anomaly anomaly : examples) {
            if (anomaly.ops().isEmpty()) {
                html.add("<p>%s</p>", anomaly.text());
                continue;
            }
            Set<Long> involved = Set.copyOf(anomaly.ops());
            html.add(
                    "<details %s><summary>%s</summary>", anomaly.equals(examples.get(0)) ? "open" : "", anomaly.text());
            operations(ops.stream().filter(op -> involved.contains(op.idx())).toList(), OPS_MAX, anomaly.text());
            html.add("</details>");
        }
        html.omitted(count, examples.size(), "of this kind");
    }

    private void operations(List<Op> listed, int max, String subject) {
        html.add("<table><tr><th class=n>Op<th class=n>Time<th class=n>Process<th>Action<th>Type<th>Content");
        listed.stream()
                .limit(max)
                .forEach(op -> html.add(
                        "<tr><td class=n>%d<td class=n>%.3f s<td class=n>%d<td>%s<td>%s<td><code>%s</code>",
                        op.idx(),
                        op.tNanos() / 1e9,
                        op.process(),
                        op.f().name().toLowerCase(Locale.ROOT),
                        op.type().name().toLowerCase(Locale.ROOT),
                        OpText.of(op, subject)));
        html.add("</table>");
        html.omitted(listed.size(), max, "operations");
    }

    private void outages(List<String> keys) {
        Availability availability = verdict.availability();
        List<FaultWindow> faults = availability.faults();
        html.add(
                "<h2>Outage per fault</h2><p class=note>The longest time without an acknowledged"
                        + " write (producers), a delivered record (consumer) or a new commit"
                        + " (group, consume). Yellow is over %.0f s.</p>",
                Availability.TARGET_NANOS / 1e9);
        for (int i = 0; i < Math.min(faults.size(), FAULTS_MAX); i++) {
            FaultWindow window = faults.get(i);
            html.add(
                    "<details open id=fault%d><summary><b>%d. %s</b> at %.1f s for %.1f s"
                            + " <span class=note>%s%s</span></summary><table><tr><th>Workload",
                    i + 1,
                    i + 1,
                    window.label(),
                    window.start().tNanos() / 1e9,
                    window.nanos() / 1e9,
                    window.fault().detail(),
                    window.fault().survivable() ? "" : " (outage allowed)");
            keys.forEach(key -> html.add("<th class=n>%s", key));
            availability.lanes().stream().map(Lane::workload).distinct().forEach(workload -> {
                html.add("<tr><td>%s", workload);
                keys.forEach(key -> outage(window, new Lane(workload, key)));
            });
            html.add("</table></details>");
        }
        html.omitted(faults.size(), FAULTS_MAX, "faults");
    }

    private void outage(FaultWindow window, Lane lane) {
        long nanos = verdict.availability().outageNanos(window, lane);
        if (verdict.availability().neverResumed(window, lane).isPresent()) {
            html.add("<td class='n bad'>no failover, %.1f s", nanos / 1e9);
        } else {
            html.add("<td class='n %s'>%.1f s", nanos > Availability.TARGET_NANOS ? "slow" : "", nanos / 1e9);
        }
    }
}
