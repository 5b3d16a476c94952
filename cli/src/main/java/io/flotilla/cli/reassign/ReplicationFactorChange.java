package io.flotilla.cli.reassign;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicDescription;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MinIsrWarning;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Raises or lowers the replication factor of topics, and waits until their replicas are in place. */
public final class ReplicationFactorChange {
    private static final int MOVES_MAX = 200;

    @Option(
            names = "--throttle",
            paramLabel = "BYTES/S",
            description = "with --alter --replication-factor: limit on each broker's total fetch rate for new replicas")
    private @Nullable Long throttle;

    @Option(names = "--dry-run", description = "with --alter --replication-factor: print the plan, and change nothing")
    private boolean dryRun;

    public boolean hasOptions() {
        return dryRun || throttle != null;
    }

    /** Returns the exit code. Changes nothing if one of the topics cannot get this factor. */
    public int run(Admin admin, List<String> names, int factor, PrintWriter out, PrintWriter err)
            throws IOException, CommandFailure {
        if (factor < 1) {
            throw new CommandFailure("--replication-factor " + factor + ": must be at least 1");
        } else if (throttle != null && throttle < 1) {
            throw new CommandFailure("--throttle " + throttle + ": must be at least 1");
        }
        Map<String, TopicDescription> topics = names.isEmpty() ? Map.of() : admin.describeTopics(names);
        var cluster = new ClusterAssignments(admin);
        int level = admin.describeFeatures().level();
        for (TopicDescription topic : topics.values()) {
            if (MetadataImage.isInternalTopic(topic.name(), level) && factor < cluster.internalReplicationFactor()) {
                throw new CommandFailure("--replication-factor " + factor + ": the internal topic " + topic.name()
                        + " needs " + cluster.internalReplicationFactor()
                        + " replicas; to shrink the cluster, first cordon the brokers that will leave");
            }
        }
        var plan = cluster.withReplicationFactor(topics.values(), factor);
        warnOfStops(topics.values(), factor, err);
        return new BrokerOperations(admin, out, throttle, dryRun).reassign(cluster, plan, MOVES_MAX);
    }

    private static void warnOfStops(Collection<TopicDescription> topics, int factor, PrintWriter err) {
        Map<String, List<String>> namesByWarning = new TreeMap<>();
        for (TopicDescription topic : topics) {
            MinIsrWarning.of(factor, topic.minInsyncReplicas())
                    .or(() -> Optional.of("with one replica, a partition is offline while its broker is down")
                            .filter(warning -> factor == 1))
                    .ifPresent(warning -> namesByWarning
                            .computeIfAbsent(warning, unused -> new ArrayList<>())
                            .add(topic.name()));
        }
        namesByWarning.forEach((warning, names) -> err.println("warning: topic " + names.getFirst()
                + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : "") + ": " + warning));
        err.flush();
    }
}
