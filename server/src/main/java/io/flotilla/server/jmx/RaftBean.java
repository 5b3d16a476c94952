package io.flotilla.server.jmx;

import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.RaftStats;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The attributes of Kafka's {@code raft-metrics}, where a record is an entry of the Raft log. Thread-safe. */
final class RaftBean implements Bean {
    /** One commit decays to this in three minutes. As in Kafka, an average without recent samples is NaN. */
    private static final double RECENT_RATE_MIN = 0.001;

    private final Supplier<QuorumStatus> status;
    private final Supplier<RaftStats> stats;
    private final MeterBean commits;
    private final MeterBean commitNanos;
    private final MeterBean received;

    RaftBean(Supplier<QuorumStatus> status, Supplier<RaftStats> stats) {
        this.status = status;
        this.stats = stats;
        this.commits = new MeterBean("entries", () -> stats.get().commits());
        this.commitNanos = new MeterBean("nanoseconds", () -> stats.get().commitNanos());
        this.received = new MeterBean("entries", () -> stats.get().traffic().entries());
    }

    @Override
    public void tick(double elapsedSeconds) {
        List.of(commits, commitNanos, received).forEach(meter -> meter.tick(elapsedSeconds));
    }

    @Override
    public Map<String, Object> attributes() {
        QuorumStatus quorum = status.get();
        RaftStats own = stats.get();
        double commitRate = commits.oneMinuteRate();
        return Map.ofEntries(
                Map.entry("current-state", own.state()),
                Map.entry("current-leader", quorum.leader().orElse(-1)),
                Map.entry("current-vote", own.votedFor().orElse(-1)),
                Map.entry("current-epoch", (int) quorum.term()),
                Map.entry("high-watermark", quorum.commitIndex() + 1),
                Map.entry("log-end-offset", own.logEnd()),
                Map.entry("append-records-rate", commitRate),
                Map.entry("fetch-records-rate", received.oneMinuteRate()),
                Map.entry(
                        "commit-latency-avg",
                        commitRate < RECENT_RATE_MIN ? Double.NaN : commitNanos.oneMinuteRate() / commitRate / 1e6));
    }
}
