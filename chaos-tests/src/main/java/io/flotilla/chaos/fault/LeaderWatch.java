package io.flotilla.chaos.fault;

import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.Admin;
import io.flotilla.model.error.FlotillaException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Polls the partition leaders and the active controller on its own thread, and records each change in the history. */
public final class LeaderWatch implements AutoCloseable {
    /** The process number under which leader changes are recorded in the history. */
    public static final int WATCHER = -2;

    private static final int POLL_INTERVAL_MS = 100;

    private final Admin admin;
    private final String topic;
    private final HistoryWriter history;
    private final Map<String, Mop.Leader> last = new TreeMap<>();
    private final Thread thread;
    private volatile boolean ending;

    /** Starts the polling thread. */
    public LeaderWatch(Admin admin, String topic, HistoryWriter history) {
        this.admin = admin;
        this.topic = topic;
        this.history = history;
        this.thread = new Thread(this::watch, "leader-watch");
        thread.setDaemon(true);
        thread.start();
    }

    private void watch() {
        try {
            while (!ending) {
                List<Mop.Leader> changed = new ArrayList<>();
                for (Mop.Leader now : currentLeaders()) {
                    Mop.Leader before = last.get(now.key());
                    // A node that is cut off reports the leaders of earlier epochs.
                    if (before == null || (now.epoch() >= before.epoch() && !now.equals(before))) {
                        last.put(now.key(), now);
                        changed.add(now);
                    }
                }
                if (!changed.isEmpty()) {
                    history.write(WATCHER, OpType.INFO, Act.LEADER, changed);
                }
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<Mop.Leader> currentLeaders() {
        List<Mop.Leader> seen = new ArrayList<>();
        try {
            var quorum = admin.describeQuorum();
            seen.add(new Mop.Leader(Mop.Leader.CONTROLLER, quorum.leaderId(), quorum.leaderEpoch()));
            admin.describeTopics(List.of(topic))
                    .values()
                    .forEach(description -> description
                            .partitions()
                            .forEach(partition -> seen.add(new Mop.Leader(
                                    topic + "-" + partition.partition(),
                                    partition.leader(),
                                    partition.leaderEpoch()))));
        } catch (FlotillaException e) {
            // Requests fail during a failover; keep the partial result.
        }
        return seen;
    }

    @Override
    public void close() {
        ending = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
