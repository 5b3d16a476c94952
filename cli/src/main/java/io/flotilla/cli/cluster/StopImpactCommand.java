package io.flotilla.cli.cluster;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicDescription;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Names the partitions that a stop of brokers would make unavailable. Only stop-cluster.sh calls it; it may change. */
@Command(name = "stop-impact", hidden = true, mixinStandardHelpOptions = true)
final class StopImpactCommand implements Callable<Integer> {
    /** Exit code: the stop would cost less if all replicas were in sync. */
    private static final int REPLICAS_OUT_OF_SYNC = 3;

    /** Exit code: the partitions have too few replicas, so waiting does not help. */
    private static final int TOO_FEW_REPLICAS = 4;

    private static final int NAMED_MAX = 5;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Option(names = "--brokers", required = true, split = ",")
    private List<Integer> brokers = new ArrayList<>();

    @Option(names = "--timeout-ms", required = true)
    private int timeoutMs;

    @Override
    public Integer call() throws IOException, CommandFailure {
        // An attempt leaves time to ask the next broker, in case the first one hangs.
        var timeouts = Map.of("default.api.timeout.ms", "" + timeoutMs, "request.timeout.ms", "" + timeoutMs / 2);
        try (Admin admin = new Admin(cluster.config(timeouts))) {
            return print(
                    admin.describeTopics().values(), brokers, spec.commandLine().getOut());
        }
    }

    /** Returns the exit code; 0, without output, if no partition is affected. */
    private static int print(Collection<TopicDescription> topics, List<Integer> leaving, PrintWriter out) {
        List<String> offline = new ArrayList<>();
        List<String> underMinIsr = new ArrayList<>();
        boolean avoidable = false;
        for (TopicDescription topic : topics) {
            for (var partition : topic.partitions()) {
                int minIsr =
                        Math.min(topic.minInsyncReplicas(), partition.replicas().size());
                long inSync = remaining(partition.isr(), leaving);
                if (inSync < minIsr && inSync < partition.isr().size()) {
                    (inSync == 0 ? offline : underMinIsr).add(topic.name() + "-" + partition.partition());
                    avoidable |= inSync < remaining(partition.replicas(), leaving);
                }
            }
        }
        List<String> losses = new ArrayList<>();
        if (!offline.isEmpty()) {
            losses.add(names(offline) + " would be offline");
        }
        if (!underMinIsr.isEmpty()) {
            losses.add(names(underMinIsr) + " would be below min.insync.replicas, and refuse writes with acks=all");
        }
        if (losses.isEmpty()) {
            return 0;
        }
        out.println(String.join("; ", losses));
        out.flush();
        return avoidable ? REPLICAS_OUT_OF_SYNC : TOO_FEW_REPLICAS;
    }

    private static long remaining(List<Integer> replicas, List<Integer> leaving) {
        return replicas.stream().filter(id -> !leaving.contains(id)).count();
    }

    private static String names(List<String> partitions) {
        int count = partitions.size();
        return (count == 1 ? "partition " : "partitions ")
                + String.join(", ", partitions.subList(0, Math.min(count, NAMED_MAX)))
                + (count > NAMED_MAX ? " and " + (count - NAMED_MAX) + " more" : "");
    }
}
