package io.flotilla.chaos.report;

import io.flotilla.chaos.checker.Availability;
import io.flotilla.chaos.checker.Availability.Lane;
import io.flotilla.chaos.checker.FaultWindow;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.SendOutcome;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Stream;

/** Draws faults, throughput, latency, leaders and stalls as SVG panels on one time axis. */
final class Timeline {
    private static final int LEFT = 150;
    private static final int WIDTH = 1_020;
    private static final int CHART_HEIGHT = 120;
    private static final int TOP = 26;
    private static final int ROW = 13;
    private static final int BUCKETS_MAX = 300;
    private static final long SECOND = 1_000_000_000;
    private static final String BLUE = "#1d63b8";
    private static final String PURPLE = "#9b3fb5";
    private static final List<String> NODE_COLORS = List.of("#e3d5b8", "#a9cdf5", "#d5c0f0", "#9edbd6", "#f3c4dc");

    private final Markup html;
    private final List<Op> ops;
    private final Availability availability;
    private final List<FaultWindow> faults;
    private final long endNanos;
    private final long startNanos;

    Timeline(Markup html, List<Op> ops, Availability availability) {
        this.html = html;
        this.ops = ops;
        this.availability = availability;
        this.faults =
                availability.faults().stream().limit(HtmlReport.FAULTS_MAX).toList();
        // Exclude startup and the final read, which would look like outages. The leader watch starts with the load.
        var load = ops.stream()
                .filter(op -> op.f() == Act.SEND || op.f() == Act.FAULT_END)
                .mapToLong(Op::tNanos)
                .summaryStatistics();
        this.startNanos = ops.stream()
                .takeWhile(op -> op.f() != Act.FAULT && op.f() != Act.KILL)
                .filter(op -> op.f() == Act.LEADER)
                .mapToLong(Op::tNanos)
                .findFirst()
                .orElse(load.getCount() == 0 ? 0 : load.getMin());
        this.endNanos = Math.max(startNanos + SECOND, load.getMax());
    }

    void draw(List<String> keys) {
        html.add("<h2>Timeline</h2><p class=note>Faults are shaded orange.</p><figure>");
        drawFaults();
        drawWrites();
        html.add("</figure><h2>Leaders and availability</h2><p class=note>Red: over a second"
                + " without progress. Grey: no leader.</p><figure>");
        html.add("<svg viewBox='0 0 1200 20' display=block>");
        drawTimeLabels(14);
        html.add("</svg>");
        drawPartition(Mop.Leader.CONTROLLER);
        keys.forEach(this::drawPartition);
        html.add("</figure>");
    }

    private void drawFaults() {
        List<String> names =
                faults.stream().map(window -> window.fault().name()).distinct().toList();
        openPanel("Faults", 0, names.size() * 20, 0);
        for (int row = 0; row < names.size(); row++) {
            label(row * 20 + 13, names.get(row));
        }
        for (int i = 0; i < faults.size(); i++) {
            FaultWindow window = faults.get(i);
            html.add(
                    "<a href='#fault%d'><title>%s %s</title>",
                    i + 1, window.label(), window.fault().detail());
            int from = x(window.start().tNanos());
            int to = x(window.end().tNanos());
            String text = (i + 1) + ". " + window.nodes();
            bar(
                    from,
                    to,
                    names.indexOf(window.fault().name()) * 20,
                    18,
                    "#f7b955",
                    fits(text, to - from) ? text : Integer.toString(i + 1));
            html.add("</a>");
        }
        html.add("</svg>");
    }

    private void drawWrites() {
        int buckets = (int) Math.min(BUCKETS_MAX, (endNanos - startNanos) / SECOND);
        double bucketNanos = (endNanos - startNanos + 1.0) / buckets;
        double[] acked = new double[buckets];
        double[] failed = new double[buckets];
        List<List<Long>> latencies =
                Stream.<List<Long>>generate(ArrayList::new).limit(buckets).toList();
        Map<Integer, Long> invoked = new HashMap<>();
        for (Op op : ops) {
            if (op.f() == Act.SEND && op.type() == OpType.INVOKE) {
                invoked.put(op.process(), op.tNanos());
            } else if (op.f() == Act.SEND && op.tNanos() >= startNanos) {
                int bucket = Math.min(buckets - 1, (int) ((op.tNanos() - startNanos) / bucketNanos));
                for (Mop mop : op.mops()) {
                    double[] rates = ((Mop.Send) mop).outcome() == SendOutcome.ACKED ? acked : failed;
                    rates[bucket] += SECOND / bucketNanos;
                }
                if (op.type() == OpType.OK) {
                    latencies.get(bucket).add(op.tNanos() - invoked.getOrDefault(op.process(), op.tNanos()));
                }
            }
        }
        drawThroughput(acked, failed);
        drawLatency(quantileMs(latencies, 0.5), quantileMs(latencies, 1));
    }

    private void drawThroughput(double[] acked, double[] failed) {
        double peak = Math.max(1, Math.max(max(acked), max(failed)));
        long step = roundStep(peak / 4);
        double top = Math.ceil(peak / step) * step;
        openChart("Records written per second");
        for (long rate = 0; rate <= top; rate += step) {
            gridLine(rate / top, Long.toString(rate));
        }
        series(0, "acknowledged", BLUE, acked, rate -> rate / top);
        series(1, "unknown or rejected", PURPLE, failed, rate -> rate / top);
        html.add("</svg>");
    }

    private void drawLatency(double[] median, double[] slowest) {
        double decades = Math.ceil(Math.log10(Math.max(100, max(slowest))));
        DoubleUnaryOperator scale = ms -> Math.log10(Math.max(1, ms)) / decades;
        openChart("Write latency, at completion");
        for (int decade = 0; decade <= decades; decade++) {
            long ms = Math.round(Math.pow(10, decade));
            gridLine(decade / decades, ms < 1_000 ? ms + " ms" : ms / 1_000 + " s");
        }
        series(0, "median", BLUE, median, scale);
        series(1, "maximum", PURPLE, slowest, scale);
        html.add("</svg>");
    }

    /** NaN for an empty bucket. */
    private static double[] quantileMs(List<List<Long>> buckets, double quantile) {
        return buckets.stream()
                .mapToDouble(nanos -> nanos.isEmpty()
                        ? Double.NaN
                        : nanos.stream().sorted().toList().get((int) ((nanos.size() - 1) * quantile)) / 1e6)
                .toArray();
    }

    private static double max(double[] values) {
        return Arrays.stream(values).filter(Double::isFinite).max().orElse(0);
    }

    private void series(int index, String name, String color, double[] values, DoubleUnaryOperator scale) {
        html.add("<text x=%d y=16 fill='%s'>━ %s</text>", LEFT + 240 + index * 120, color, name);
        html.add("<path fill=none stroke='%s' stroke-width=1.5 stroke-linecap=round d='", color);
        for (int i = 0; i < values.length; i++) {
            if (!Double.isNaN(values[i])) {
                html.add(
                        "%s%.1f %.1fh0",
                        i == 0 || Double.isNaN(values[i - 1]) ? "M" : "L",
                        LEFT + (i + 0.5) * WIDTH / values.length,
                        TOP + CHART_HEIGHT * (1 - scale.applyAsDouble(values[i])));
            }
        }
        html.add("'/>");
    }

    private void drawPartition(String key) {
        List<Lane> lanes = availability.lanes().stream()
                .filter(lane -> lane.key().equals(key))
                .toList();
        openPanel(key, 0, (lanes.size() + 1) * ROW + 16, 0);
        html.add("<text y=18 font-weight=bold>%s</text>", key);
        label(18, "leader");
        drawLeaders(key);
        int y = 10;
        for (Lane lane : lanes) {
            y += ROW;
            label(y + 9, lane.workload().toString());
            bar(LEFT, LEFT + WIDTH, y + 1, ROW - 3, "#d3ecd9", "");
            // Merge stalls that cover the same pixels, to limit the number of bars.
            BitSet stalled = new BitSet();
            availability
                    .stalls(lane)
                    .filter(stall -> stall.nanos() > SECOND && stall.from().tNanos() < endNanos - SECOND)
                    .forEach(stall ->
                            stalled.set(x(stall.from().tNanos()), x(stall.to().tNanos())));
            for (int from = stalled.nextSetBit(0); from >= 0; from = stalled.nextSetBit(stalled.nextClearBit(from))) {
                bar(from, stalled.nextClearBit(from), y + 1, ROW - 3, "#d64545", "");
            }
        }
        html.add("</svg>");
    }

    private void drawLeaders(String key) {
        NavigableMap<Integer, Integer> nodeByPixel = new TreeMap<>();
        for (Op op : ops) {
            for (Mop mop : op.mops()) {
                if (mop instanceof Mop.Leader leader
                        && leader.key().equals(key)
                        && (nodeByPixel.isEmpty() || nodeByPixel.lastEntry().getValue() != leader.node())) {
                    nodeByPixel.put(x(op.tNanos()), leader.node());
                }
            }
        }
        nodeByPixel.forEach((from, node) -> bar(
                from,
                Objects.requireNonNullElse(nodeByPixel.higherKey(from), LEFT + WIDTH),
                7,
                15,
                node < 0 ? "#9aa5b1" : NODE_COLORS.get(node % NODE_COLORS.size()),
                node < 0 ? "none" : "node " + node));
    }

    private void openChart(String title) {
        openPanel(title, TOP, CHART_HEIGHT, 24);
        html.add("<text x=%d y=16 font-weight=bold>%s</text>", LEFT, title);
        drawTimeLabels(TOP + CHART_HEIGHT + 15);
    }

    private void openPanel(String title, int top, int height, int bottom) {
        html.add("<svg viewBox='0 0 1200 %d' display=block aria-label='%s'>", top + height + bottom, title);
        faults.forEach(window -> bar(x(window.start().tNanos()), x(window.end().tNanos()), top, height, "#fdebcd", ""));
    }

    private void drawTimeLabels(int y) {
        long step = roundStep((endNanos - startNanos) / 1e9 / 15);
        for (long second = (startNanos / SECOND / step + 1) * step; second <= endNanos / SECOND; second += step) {
            html.add("<text x=%d y=%d text-anchor=middle fill=#5b6773>%d s</text>", x(second * SECOND), y, second);
        }
    }

    private void gridLine(double fraction, String text) {
        int y = TOP + (int) Math.round(CHART_HEIGHT * (1 - fraction));
        html.add("<path d='M%d %dh%d' stroke='#d9dfe5'/>", LEFT, y, WIDTH);
        label(y + 4, text);
    }

    private void label(int y, String text) {
        html.add("<text x=%d y=%d text-anchor=end fill=#5b6773>%s</text>", LEFT - 8, y, text);
    }

    private void bar(int from, int to, int y, int height, String color, String text) {
        html.add("<rect x=%d y=%d width=%d height=%d fill='%s'/>", from, y, Math.max(1, to - from), height, color);
        if (!text.isEmpty() && fits(text, to - from)) {
            html.add("<text x=%d y=%d>%s</text>", from + 4, y + height / 2 + 4, text);
        }
    }

    private static boolean fits(String text, int pixels) {
        return text.length() * 6 + 8 <= pixels;
    }

    private int x(long nanos) {
        double fraction = (double) (nanos - startNanos) / (endNanos - startNanos);
        return LEFT + (int) (WIDTH * Math.max(0, Math.min(1, fraction)));
    }

    /** The smallest of 1, 2, 5, 10, 20 and so on that is at least {@code min}. */
    private static long roundStep(double min) {
        for (long power = 1; ; power *= 10) {
            for (int factor : new int[] {1, 2, 5}) {
                if (power * factor >= min) {
                    return power * factor;
                }
            }
        }
    }
}
