package io.flotilla.chaos.report;

import io.flotilla.chaos.checker.Anomaly;
import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.Availability;
import io.flotilla.chaos.checker.Availability.Lane;
import io.flotilla.chaos.checker.ClientErrors;
import io.flotilla.chaos.checker.FaultWindow;
import io.flotilla.chaos.checker.Setup;
import io.flotilla.chaos.checker.Stalls;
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
    private static final int ERROR_KINDS_MAX = 200;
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
        List<String> all = verdict.stalls().keys();
        List<String> keys = all.stream().limit(PARTITIONS_MAX).toList();
        html.add(HEAD, title);
        html.add("<h1>%s</h1>", title);
        summary();
        stalls(keys);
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
        errors();
        searched();
        return html.toString();
    }

    private void summary() {
        if (verdict.holds()) {
            boolean good = !verdict.stalls().missesTarget() && verdict.allowed().isEmpty();
            html.add("<p class='verdict %s'>%s</p>", good ? "good" : "slow", verdict.summary());
        } else {
            html.add("<p class='verdict bad'>FAILS:");
            verdict.counts().forEach((kind, count) -> html.add("<a href='#%s'>%s</a>&nbsp;(%,d)", kind, kind, count));
            html.add("</p>");
        }
        Statistics statistics = verdict.statistics();
        Setup setup = verdict.setup();
        html.add("<dl><dt>Build<dd>%s<dt>Settings<dd>%s<dt>Host<dd>%s", setup.build(), setup.settings(), setup.host());
        html.add(
                "<dt>Records<dd>%,d acknowledged, %,d with unknown outcome, %,d rejected; %,d reads",
                statistics.acked(), statistics.unknown(), statistics.notApplied(), statistics.reads());
        verdict.transactions().ifPresent(outcomes -> html.add("<dt>Transactions<dd>%s", outcomes));
        verdict.queues().forEach(outcomes -> html.add("<dt>Jobs<dd>%s", outcomes));
        verdict.kv().ifPresent(calls -> html.add("<dt>Keys<dd>%s", calls));
        html.add("<dt>Faults<dd>%d", verdict.availability().faults().size());
        html.add(
                "<dt>Leader changes<dd>%d of partitions, %d of the controller",
                statistics.partitionLeaderChanges(), statistics.controllerChanges());
        html.add("<dt>Failover target<dd>%s", verdict.stalls().target());
        html.add(
                "<dt><a href='#errors'>Client errors</a><dd>%s",
                verdict.errors().summary());
        html.add(
                "<dt><a href='#searched'>Anomalies</a><dd>searched for %d of %d kinds, found %d</dl>",
                verdict.searched().size(),
                AnomalyKind.values().length,
                verdict.searched().stream().filter(kind -> count(kind) > 0).count());
    }

    private void stalls(List<String> keys) {
        Stalls stalls = verdict.stalls();
        html.add(
                "<h2>Longest stalls</h2><p class=note>For a writer, the time without an acknowledged write."
                        + " <b>Wait</b>: from a record's acknowledgement to its delivery. <b>Gap</b>: the time without"
                        + " a delivery or a new commit, also while nothing is written. <b>Startup</b>: before the"
                        + " first fault. Yellow is over %.0f s.</p><figure><table><tr><th>Workload",
                Availability.TARGET_NANOS / 1e9);
        keys.forEach(key -> html.add("<th class=n>%s", key));
        html.add("<th class=n>Startup");
        for (Stalls.Row row : stalls.rows()) {
            html.add("<tr><td>%s", row);
            keys.forEach(key -> stall(stalls.longestNanos(row, key)));
            stall(stalls.startupNanos(row));
        }
        html.add("</table></figure>");
    }

    private void stall(long nanos) {
        html.add("<td class='n %s'>%.1f s", nanos > Availability.TARGET_NANOS ? "slow" : "", nanos / 1e9);
    }

    private void errors() {
        List<ClientErrors.Kind> kinds = verdict.errors().kinds();
        html.add("<h2 id=errors>Client errors</h2><p>%s</p>", verdict.errors().summary());
        if (kinds.isEmpty()) {
            return;
        }
        html.add("<p class=note>Messages that differ only in numbers share a row. Retries inside a client library"
                + " are not visible to its application.</p><table><tr><th class=n>Count<th>Workload<th>Handled"
                + "<th class=n>First at<th>First message");
        kinds.stream()
                .limit(ERROR_KINDS_MAX)
                .forEach(kind -> html.add(
                        "<tr><td class=n>%,d<td>%s<td>%s<td class=n>%.1f s<td><code>%s</code>",
                        kind.count(),
                        kind.workload(),
                        kind.handled() ? "yes" : "no",
                        kind.firstNanos() / 1e9,
                        kind.firstMessage()));
        html.add("</table>");
        html.omitted(kinds.size(), ERROR_KINDS_MAX, "kinds of errors");
    }

    private void searched() {
        html.add("<h2 id=searched>Anomalies searched for</h2><p class=note>The search for an anomaly needs the"
                + " workload, rule or operation that can show it.</p>");
        html.add("<table><tr><th>Anomaly<th>Meaning<th class=n>Found");
        for (AnomalyKind kind : verdict.searched()) {
            String style = verdict.counts().containsKey(kind) ? "bad" : count(kind) > 0 ? "slow" : "";
            html.add("<tr><td>%s<td>%s<td class='n %s'>%,d", kind, kind.meaning(), style, count(kind));
        }
        verdict.unsearched()
                .forEach(kind -> html.add("<tr class=note><td>%s<td>%s<td class=n>not searched", kind, kind.meaning()));
        html.add("</table>");
    }

    private int count(AnomalyKind kind) {
        return verdict.counts().getOrDefault(kind, 0)
                + verdict.expected().getOrDefault(kind, 0)
                + verdict.allowed().getOrDefault(kind, 0);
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
                        + " (group, consume), and a record's longest wait. Yellow is over %.0f s.</p>",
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
            verdict.stalls().rows().stream()
                    .filter(row -> row.measure() == Stalls.Measure.WAIT)
                    .forEach(row -> {
                        html.add("<tr><td>%s", row);
                        keys.forEach(key -> stall(verdict.stalls().longestNanos(row, key, window)));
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
            stall(nanos);
        }
    }
}
