package io.flotilla.cli.reassign;

import io.flotilla.client.Admin;
import io.flotilla.client.BrokerLogDirs;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.LogDirDescription;
import io.flotilla.client.LogDirDescription.ReplicaDescription;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicPartitionReplica;
import io.flotilla.model.image.BrokerConfigKey;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The part of a reassignment that moves replicas between log directories. */
final class LogDirPlan {
    private static final String RATE = BrokerConfigKey.REPLICA_ALTER_LOG_DIRS_IO_MAX_BYTES_PER_SECOND.key();
    private static final int REPLICAS_AT_ONCE_MAX = 1000;

    private final Admin admin;
    private final Map<TopicPartitionReplica, String> wanted;
    private final PrintWriter out;

    LogDirPlan(Admin admin, Map<TopicPartitionReplica, String> wanted, PrintWriter out) {
        this.admin = admin;
        this.wanted = new TreeMap<>(wanted);
        this.out = out;
    }

    /**
     * The log directory of a replica.
     *
     * @param dir null if the broker has no log for it
     * @param future the directory that it is moving to; null if it is not moving
     * @param lag the offset lag of the future replica
     */
    record Location(@Nullable String dir, @Nullable String future, long lag) {
        static final Location NONE = new Location(null, null, 0);

        private Location with(String path, ReplicaDescription log) {
            return log.future() ? new Location(dir, path, log.offsetLag()) : new Location(path, future, lag);
        }

        /** Whether the replica is in this directory and is not moving. */
        boolean isIn(String path) {
            return future == null && dir != null && Path.of(dir).equals(Path.of(path));
        }

        /** Describes the replica's progress towards this directory. */
        String state(String path) {
            if (isIn(path)) {
                return "is in " + path;
            } else if (future != null) {
                return "is moving from " + dir + " to " + future + "; the future replica is " + lag + " offsets behind";
            }
            return dir == null ? "does not exist yet" : "is in " + dir + " and not moving to " + path;
        }
    }

    /** The log directories of all replicas of these brokers and topics. */
    static Map<TopicPartitionReplica, Location> locations(
            Admin admin, Collection<Integer> brokers, Collection<String> topics) {
        Map<TopicPartitionReplica, Location> locations = new TreeMap<>();
        for (BrokerLogDirs broker : admin.logDirs().describe(brokers, topics)) {
            for (LogDirDescription dir : broker.dirs()) {
                for (ReplicaDescription log : dir.replicas()) {
                    if (!log.topic().isEmpty()) {
                        locations.merge(
                                new TopicPartitionReplica(
                                        new TopicPartition(log.topic(), log.partition()), broker.brokerId()),
                                Location.NONE.with(dir.path(), log),
                                (one, other) -> one.with(dir.path(), log));
                    }
                }
            }
        }
        return locations;
    }

    private Map<TopicPartitionReplica, Location> locations() {
        Set<String> topics = new TreeSet<>();
        wanted.keySet().forEach(replica -> topics.add(replica.partition().topic()));
        return locations(admin, brokers(), topics);
    }

    private Set<Integer> brokers() {
        Set<Integer> brokers = new TreeSet<>();
        wanted.keySet().forEach(replica -> brokers.add(replica.brokerId()));
        return brokers;
    }

    /** Starts the moves; call it before the reassignment creates new replicas. Returns 1 if any is rejected. */
    int execute(@Nullable Long throttle) {
        if (wanted.isEmpty()) {
            return 0;
        }
        locations().forEach((replica, location) -> {
            if (wanted.containsKey(replica)) {
                out.println(replica + " is in " + location.dir());
            }
        });
        if (throttle != null) {
            limit(ConfigChange.set(RATE, Long.toString(throttle)));
            out.println("moves between log directories are throttled to " + throttle
                    + " bytes/s on each broker; --verify removes the throttle");
        }
        int rejected = alter(wanted);
        out.println("started moving " + (wanted.size() - rejected) + " of " + wanted.size()
                + " replicas to their target log directories");
        out.flush();
        return rejected == 0 ? 0 : 1;
    }

    /** Prints each replica's progress. Returns 0 if all are in their target directories. */
    int verify(boolean preserveThrottles) {
        if (wanted.isEmpty()) {
            return 0;
        }
        Map<TopicPartitionReplica, Location> locations = locations();
        int done = 0;
        for (Map.Entry<TopicPartitionReplica, String> each : wanted.entrySet()) {
            Location location = locations.getOrDefault(each.getKey(), Location.NONE);
            out.println(each.getKey() + " " + location.state(each.getValue()));
            done += location.isIn(each.getValue()) ? 1 : 0;
        }
        if (done == wanted.size() && !preserveThrottles) {
            limit(ConfigChange.delete(RATE));
        }
        out.println(done + " of " + wanted.size() + " replicas are in their target log directories");
        out.flush();
        return done == wanted.size() ? 0 : 1;
    }

    /** Cancels the ongoing moves. Returns 1 if a cancellation is rejected. */
    int cancel(boolean preserveThrottles) {
        Map<TopicPartitionReplica, String> back = new TreeMap<>();
        if (!wanted.isEmpty()) {
            locations().forEach((replica, location) -> {
                if (wanted.containsKey(replica) && location.future() != null && location.dir() != null) {
                    back.put(replica, location.dir());
                }
            });
            if (!preserveThrottles) {
                limit(ConfigChange.delete(RATE));
            }
        }
        int rejected = back.isEmpty() ? 0 : alter(back);
        if (!wanted.isEmpty()) {
            out.println((back.size() - rejected) + " replicas remain in their current log directories");
            out.flush();
        }
        return rejected == 0 ? 0 : 1;
    }

    private int alter(Map<TopicPartitionReplica, String> paths) {
        int rejected = 0;
        List<TopicPartitionReplica> all = new ArrayList<>(paths.keySet());
        for (int from = 0; from < all.size(); from += REPLICAS_AT_ONCE_MAX) {
            Map<TopicPartitionReplica, String> some = new TreeMap<>(paths);
            some.keySet().retainAll(all.subList(from, Math.min(all.size(), from + REPLICAS_AT_ONCE_MAX)));
            for (OperationResult<TopicPartitionReplica> result : admin.logDirs().alterReplicas(some)) {
                if (result.error().isPresent()) {
                    rejected++;
                    out.println(result.subject() + ": " + result.error().get().code() + ": "
                            + result.error().get().message());
                }
            }
        }
        return rejected;
    }

    private void limit(ConfigChange change) {
        Map<ConfigResource, List<ConfigChange>> changes = new TreeMap<>();
        brokers().forEach(broker -> changes.put(ConfigResource.broker(broker), List.of(change)));
        admin.alterConfigs(changes).forEach(OperationResult::orThrow);
    }
}
