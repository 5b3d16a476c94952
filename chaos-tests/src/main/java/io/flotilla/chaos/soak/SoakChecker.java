package io.flotilla.chaos.soak;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns a soak run's observations into anomalies, and prints the first of each kind as they occur. Thread-safe. */
final class SoakChecker {
    /** Clients retry for minutes before they report an error, so a long wait counts as one. */
    private static final Duration STALL_MAX = Duration.ofSeconds(5);

    private static final Duration STALL_MAX_IN_FAULT = Duration.ofSeconds(30);
    private static final int CLIENTS_MIN = 3;
    private static final int EXAMPLES_MAX = 12;

    private final PrintWriter out;
    private final Map<Kind, Integer> anomalies = new EnumMap<>(Kind.class);
    private Map<String, Leader> leaders = Map.of();
    private boolean inFault;
    private OptionalLong faultEndNanos = OptionalLong.empty();

    enum Kind {
        LOSS,
        WRONG_READ,
        BYSTANDER_ERROR,
        CLIENT_ERROR,
        LEADER_CHANGE,
        GROWTH,
        NO_EXPIRY,
        ORPHAN,
        VACUOUS,
        RUNBOOK;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    record Leader(int node, long epoch) {}

    SoakChecker(PrintWriter out) {
        this.out = out;
    }

    synchronized void report(Kind kind, String detail) {
        if (anomalies.merge(kind, 1, Integer::sum) <= EXAMPLES_MAX) {
            out.printf("anomaly     %s: %s%n", kind, detail);
        }
    }

    synchronized Map<Kind, Integer> anomalies() {
        return new EnumMap<>(anomalies);
    }

    synchronized void beginFault() {
        inFault = true;
        leaders = Map.of();
    }

    synchronized void endFault(long nowNanos) {
        inFault = false;
        faultEndNanos = OptionalLong.of(nowNanos);
    }

    private synchronized boolean faultSince(long nanos) {
        return inFault || (faultEndNanos.isPresent() && faultEndNanos.getAsLong() - nanos >= 0);
    }

    /** Compares leaders with the last call's. The epoch reveals a leadership that moved away and back in between. */
    synchronized void onLeaders(Map<String, Leader> current) {
        current.forEach((name, leader) -> {
            Leader before = leaders.getOrDefault(name, leader);
            if (!before.equals(leader)) {
                report(Kind.LEADER_CHANGE, name + " went from " + before + " to " + leader + " without a fault");
            }
        });
        leaders = current;
    }

    /** Takes, for each kind of state that should expire, whether its first instance has outlived the ageing. */
    void onFirstState(Map<String, Boolean> remains) {
        remains.forEach((state, exists) -> {
            if (exists) {
                report(Kind.NO_EXPIRY, "the first " + state + " still exists");
            }
        });
    }

    /** Takes the number of successful clients of each kind, before and after the sampling. */
    void onClients(Map<String, Integer> before, Map<String, Integer> after) {
        for (String type : Churn.behind(before, after, CLIENTS_MIN)) {
            report(Kind.VACUOUS, "fewer than " + CLIENTS_MIN + " " + type + " clients ran during the sampling");
        }
    }

    void onBystanderError(Throwable error) {
        report(Kind.BYSTANDER_ERROR, error.toString());
    }

    void onBystanderRound(long beganNanos, long nowNanos) {
        Duration took = Duration.ofNanos(nowNanos - beganNanos);
        Duration limit = faultSince(beganNanos) ? STALL_MAX_IN_FAULT : STALL_MAX;
        if (took.compareTo(limit) > 0) {
            report(Kind.BYSTANDER_ERROR, "a round took " + took.toMillis() + " ms; the limit is " + limit.toMillis());
        }
    }

    /** A short-lived client may fail only if its life overlaps a fault. */
    void onClientError(String client, long beganNanos, Throwable error) {
        if (faultSince(beganNanos)) {
            out.printf("errors      %s, during a replacement: %s%n", client, error);
        } else {
            report(Kind.CLIENT_ERROR, client + ": " + error);
        }
    }

    /** Judges a node's samples, of which there are at least three. */
    void onUsage(int node, List<Usage> samples) {
        List<Trend> trends = Stream.of(Resource.values())
                .map(resource -> Trend.of(
                        resource,
                        samples.stream().map(usage -> usage.of(resource)).toList()))
                .toList();
        out.printf(
                "usage       node %d: %s%n",
                node, trends.stream().map(Trend::toString).collect(Collectors.joining("; ")));
        trends.stream()
                .filter(Trend::keepsGrowing)
                .forEach(trend -> report(Kind.GROWTH, "node " + node + ": " + trend));
    }
}
