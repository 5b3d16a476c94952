package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.TopicDescription;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Detects partitions that stay without a leader although all expected brokers are serving. Not thread-safe. */
final class OfflinePartitions {
    /** After a restart of all replicas, the controller compares their logs before it elects one. */
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int NAMED_MAX = 5;

    private int count;
    private long sinceNanos;

    /** Throws if some of these partitions are offline, and their number has not changed for a while. */
    void check(Collection<TopicDescription> topics, long nowNanos) throws CommandFailure {
        List<String> offline = topics.stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.leader() < 0)
                        .map(partition -> topic.name() + "-" + partition.partition()))
                .toList();
        if (offline.size() != count) {
            count = offline.size();
            sinceNanos = nowNanos;
        } else if (count > 0 && nowNanos - sinceNanos >= ELECTION_NANOS) {
            throw new CommandFailure("offline partitions, which have no leader: "
                    + String.join(", ", offline.subList(0, Math.min(count, NAMED_MAX)))
                    + (count > NAMED_MAX ? " and " + (count - NAMED_MAX) + " more" : "")
                    + "; for the cause, run: flotilla explain partition " + offline.get(0)
                    + ", and see \"Unclean leader election\" in docs/operate/recovery.md");
        }
    }

    /** Restarts the timer, for example after a broker has stopped serving. */
    void reset() {
        count = 0;
    }
}
