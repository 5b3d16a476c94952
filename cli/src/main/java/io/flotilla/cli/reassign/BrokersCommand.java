package io.flotilla.cli.reassign;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.BrokerConfigKey;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Describes, cordons and drains brokers. */
@Command(
        name = "brokers",
        description = "Describe, cordon, uncordon or drain brokers.",
        mixinStandardHelpOptions = true)
public final class BrokersCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--describe", description = "list brokers with their replica and leader counts")
        private boolean describe;

        @Option(names = "--cordon", paramLabel = "ID", description = "stop assigning new replicas to the broker")
        private @Nullable Integer cordon;

        @Option(names = "--uncordon", paramLabel = "ID", description = "resume assigning new replicas to the broker")
        private @Nullable Integer uncordon;

        @Option(names = "--drain", paramLabel = "ID", description = "cordon the broker and reassign all its replicas")
        private @Nullable Integer drain;
    }

    @Option(
            names = "--throttle",
            paramLabel = "BYTES/S",
            description = "with --drain: limit on each broker's total fetch rate for new replicas")
    private @Nullable Long throttle;

    @Override
    public Integer call() throws Exception {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (action.cordon != null) {
                return cordon(admin, action.cordon, true);
            } else if (action.uncordon != null) {
                return cordon(admin, action.uncordon, false);
            } else if (action.drain != null) {
                return drain(admin, action.drain);
            }
            return describe(admin);
        }
    }

    private int cordon(Admin admin, int broker, boolean now) {
        String key = BrokerConfigKey.CORDONED_LOG_DIRS.key();
        ConfigChange change = now ? ConfigChange.set(key, BrokerConfigKey.ALL_DIRECTORIES) : ConfigChange.delete(key);
        admin.alterConfigs(Map.of(ConfigResource.broker(broker), List.of(change)))
                .forEach(OperationResult::orThrow);
        out().println("broker " + broker
                + (now ? " is cordoned: it gets no new replicas" : " is uncordoned: it can get new replicas"));
        out().flush();
        return 0;
    }

    private int drain(Admin admin, int broker) throws Exception {
        cordon(admin, broker, true);
        Map<Integer, String> racks = new TreeMap<>();
        for (BrokerDescription other : admin.describeCluster().brokers()) {
            if (other.id() != broker && !other.fenced() && !other.shuttingDown() && !other.cordoned()) {
                racks.put(other.id(), other.rack());
            }
        }
        Map<TopicPartition, List<Integer>> present = CurrentReplicas.of(admin.describeTopics());
        Map<TopicPartition, List<Integer>> wanted =
                CurrentReplicas.afterMoves(present, admin.listPartitionReassignments());
        Map<TopicPartition, List<Integer>> plan = new ReplicaPlan(racks).drain(broker, wanted);
        // Reassignments that an earlier drain started are awaited, not submitted again.
        wanted.keySet()
                .removeIf(partition ->
                        present.getOrDefault(partition, List.of()).stream().noneMatch(replica -> replica == broker));
        wanted.putAll(plan);
        if (wanted.isEmpty()) {
            out().println("broker " + broker + " has no replicas");
            out().flush();
            return 0;
        }
        int rejected = plan.isEmpty() ? 0 : new ReassignmentRun(admin, plan, out()).execute(throttle);
        ReassignmentRun all = new ReassignmentRun(admin, wanted, out());
        return rejected != 0 ? rejected : Math.max(all.await(), throttle == null ? 0 : all.verify(false));
    }

    /** A broker with its replica and leader counts. */
    private record Load(BrokerDescription broker, int replicas, int leaderships, int preferred) {
        String state() {
            return broker.fenced()
                    ? "fenced"
                    : broker.shuttingDown() ? "stopping" : broker.cordoned() ? "cordoned" : "serving";
        }

        Map<String, Object> json() {
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("broker", broker.id());
            json.put("endpoint", broker.endpoint());
            json.put("rack", broker.rack());
            json.put("state", state());
            json.put("cordoned", broker.cordoned());
            json.put("replicas", replicas);
            json.put("leaderships", leaderships);
            json.put("preferred", preferred);
            return json;
        }
    }

    private int describe(Admin admin) throws Exception {
        var topics = admin.describeTopics().values();
        List<Load> loads = admin.describeCluster().brokers().stream()
                .map(broker -> {
                    int[] counts = new int[3];
                    topics.forEach(topic -> topic.partitions().forEach(partition -> {
                        counts[0] += partition.replicas().contains(broker.id()) ? 1 : 0;
                        counts[1] += partition.leader() == broker.id() ? 1 : 0;
                        counts[2] += partition.replicas().get(0) == broker.id() ? 1 : 0;
                    }));
                    return new Load(broker, counts[0], counts[1], counts[2]);
                })
                .toList();
        output.print(
                out(), () -> table(loads), () -> loads.stream().map(Load::json).toList());
        return 0;
    }

    private static Table table(List<Load> loads) {
        Table table = new Table("Broker", "Endpoint", "Rack", "State", "Replicas", "Leaderships", "PreferredLeader");
        loads.forEach(load -> table.row(
                load.broker().id(),
                load.broker().endpoint(),
                load.broker().rack().isEmpty() ? "-" : load.broker().rack(),
                load.state(),
                load.replicas(),
                load.leaderships(),
                load.preferred()));
        return table;
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
