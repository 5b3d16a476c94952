package io.flotilla.cli.reassign;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.HealthText;
import io.flotilla.cli.common.OptionRules;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.server.diagnostics.Problem;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Describes brokers, and runs the {@link BrokerOperations}. */
@Command(
        name = "brokers",
        description = "Describe, rebalance, cordon, drain or decommission brokers.",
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

        @Option(
                names = "--decommission",
                paramLabel = "ID",
                description = "drain the broker, running or not, and remove it from the cluster and the quorum")
        private @Nullable Integer decommission;

        @Option(
                names = "--drain-above",
                paramLabel = "ID",
                description = "drain all brokers with a higher id and rebalance the others, before scaling down")
        private @Nullable Integer drainAbove;

        @Option(
                names = "--remove-above",
                paramLabel = "ID",
                description = "as --drain-above; then wait until those brokers have stopped, and unregister them")
        private @Nullable Integer removeAbove;

        @Option(
                names = "--rebalance",
                description = "even out the replicas and leaders of the brokers, with few rack-aware moves")
        private boolean rebalance;
    }

    @Option(
            names = "--throttle",
            paramLabel = "BYTES/S",
            description = "with --drain, --decommission or --rebalance: limit on each broker's total fetch rate"
                    + " for new replicas")
    private @Nullable Long throttle;

    @Option(
            names = "--max-moves",
            paramLabel = "N",
            defaultValue = "200",
            description = "with --rebalance: partitions that move at a time, 1 to 10000; default: ${DEFAULT-VALUE}")
    private int movesMax;

    @Option(
            names = "--dry-run",
            description = "with --drain, --decommission or --rebalance: print the plan, and change nothing")
    private boolean dryRun;

    @Override
    public Integer call() throws Exception {
        if (movesMax < 1 || movesMax > 10_000) {
            throw new CommandFailure("--max-moves " + movesMax + ": must be 1 to 10000");
        } else if (throttle != null && throttle < 1) {
            throw new CommandFailure("--throttle " + throttle + ": must be at least 1");
        } else if (dryRun && (action.cordon != null || action.uncordon != null)) {
            throw new CommandFailure("--dry-run needs --drain, --decommission or --rebalance");
        } else if ((dryRun || throttle != null) && (action.drainAbove != null || action.removeAbove != null)) {
            throw new CommandFailure("--dry-run and --throttle need --drain, --decommission or --rebalance");
        }
        new OptionRules(spec)
                .onlyWith(List.of("--drain", "--decommission", "--rebalance"), "--throttle")
                .onlyWith(List.of("--rebalance"), "--max-moves");
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            var operations = new BrokerOperations(admin, out(), throttle, dryRun);
            if (action.cordon != null) {
                return operations.cordon(action.cordon, true);
            } else if (action.uncordon != null) {
                return operations.cordon(action.uncordon, false);
            } else if (action.drain != null) {
                return operations.drain(action.drain);
            } else if (action.decommission != null) {
                return operations.decommission(action.decommission, err());
            } else if (action.drainAbove != null) {
                return new ScaleDown(admin, out(), err(), action.drainAbove).drain();
            } else if (action.removeAbove != null) {
                return new ScaleDown(admin, out(), err(), action.removeAbove).remove();
            }
            int status = action.rebalance ? operations.rebalance(movesMax) : describe(admin);
            if (!output.isJson()) {
                warnOfTooFewReplicas(admin);
            }
            return status;
        }
    }

    /** Neither new brokers nor a rebalance add replicas to a topic. */
    private void warnOfTooFewReplicas(Admin admin) {
        PrintWriter err = err();
        try {
            admin.health().describe().getFindingsList().stream()
                    .filter(finding -> finding.getCode().equals(Problem.TOO_FEW_REPLICAS.code()))
                    .forEach(finding -> HealthText.lines("warning", finding).forEach(err::println));
            err.flush();
        } catch (FlotillaException e) { // the user may be allowed to describe only topics
            LoggerFactory.getLogger(BrokersCommand.class).debug("could not check the replication factors", e);
        }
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

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
