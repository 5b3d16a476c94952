package io.flotilla.cli.reassign;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OptionRules;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.PartitionsFile;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicPartition;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Generates, executes, verifies and cancels reassignments between brokers and between log directories. */
@Command(
        name = "reassign-partitions",
        description = "Reassign partitions between brokers or a broker's log directories, or change their "
                + "replication factor.",
        mixinStandardHelpOptions = true)
public final class ReassignPartitionsCommand implements Callable<Integer> {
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
        @Option(names = "--generate", description = "print a proposed reassignment without executing it")
        private boolean generate;

        @Option(names = "--execute", description = "start the reassignment in the JSON file")
        private boolean execute;

        @Option(names = "--verify", description = "report progress, and remove the throttles once complete")
        private boolean verify;

        @Option(names = "--cancel", description = "cancel ongoing reassignments and restore the original replicas")
        private boolean cancel;

        @Option(names = "--list", description = "list ongoing reassignments")
        private boolean list;
    }

    @Option(
            names = "--topics-to-move-json-file",
            paramLabel = "FILE",
            description = "with --generate: {\"topics\": [{\"topic\": \"orders\"}]}; by default all topics")
    private @Nullable Path topicsFile;

    @Option(
            names = "--broker-list",
            split = ",",
            paramLabel = "ID",
            description = "with --generate: target brokers; default: all live brokers that are not cordoned")
    private List<Integer> brokerList = new ArrayList<>();

    @Option(names = "--disable-rack-aware", description = "with --generate: ignore racks")
    private boolean disableRackAware;

    @Option(
            names = "--plan-file",
            paramLabel = "FILE",
            description = "with --generate: also write the proposed reassignment there, for --execute")
    private @Nullable Path proposedFile;

    @Option(
            names = "--rollback-file",
            paramLabel = "FILE",
            description = "with --generate: also write the current assignment there, to undo the plan")
    private @Nullable Path rollbackFile;

    @Option(
            names = "--reassignment-json-file",
            paramLabel = "FILE",
            description = {
                "{\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"replicas\": [1, 2, 3]}]}",
                "Add \"log_dirs\": [\"any\", \"/data/2\", \"any\"] next to \"replicas\" to place each "
                        + "replica in one of its broker's log.dirs."
            })
    private @Nullable Path planFile;

    @Option(
            names = "--throttle",
            paramLabel = "BYTES/S",
            description = "with --execute: limit on each broker's total fetch rate for new replicas")
    private @Nullable Long throttle;

    @Option(
            names = "--replica-alter-log-dirs-throttle",
            paramLabel = "BYTES/S",
            description = "with --execute: limit on each broker's copy rate between log directories")
    private @Nullable Long logDirsThrottle;

    @Option(names = "--preserve-throttles", description = "with --verify or --cancel: do not remove the throttles")
    private boolean preserveThrottles;

    @Override
    public Integer call() throws Exception {
        new OptionRules(spec)
                .onlyWith(List.of("--generate"), "--topics-to-move-json-file", "--broker-list", "--disable-rack-aware")
                .onlyWith(List.of("--execute"), "--throttle", "--replica-alter-log-dirs-throttle")
                .onlyWith(List.of("--execute", "--verify", "--cancel"), "--reassignment-json-file")
                .onlyWith(List.of("--verify", "--cancel"), "--preserve-throttles");
        if (!action.generate && (proposedFile != null || rollbackFile != null)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--plan-file and --rollback-file require --generate; other actions read --reassignment-json-file");
        }
        if (proposedFile != null && proposedFile.equals(rollbackFile)) {
            throw new ParameterException(spec.commandLine(), "--plan-file and --rollback-file must be different files");
        }
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (action.generate) {
                return generate(admin);
            } else if (action.list) {
                return list(admin);
            }
            if (planFile == null) {
                throw new CommandFailure("--reassignment-json-file is missing");
            }
            PartitionsFile plan = PartitionsFile.read(planFile);
            ReassignmentRun run = new ReassignmentRun(admin, plan.targets(), out());
            LogDirPlan dirs = new LogDirPlan(admin, plan.logDirs(), out());
            if (action.execute) {
                return Math.max(dirs.execute(logDirsThrottle), run.execute(throttle));
            } else if (action.verify) {
                return Math.max(run.verify(preserveThrottles), dirs.verify(preserveThrottles));
            }
            return Math.max(run.cancel(preserveThrottles), dirs.cancel(preserveThrottles));
        }
    }

    private int generate(Admin admin) throws Exception {
        Map<Integer, String> racks = new TreeMap<>();
        for (BrokerDescription broker : admin.describeCluster().brokers()) {
            boolean wanted = brokerList.isEmpty()
                    ? !broker.fenced() && !broker.shuttingDown() && !broker.cordoned()
                    : brokerList.contains(broker.id());
            if (wanted) {
                racks.put(broker.id(), disableRackAware ? "" : broker.rack());
            }
        }
        for (int id : brokerList) {
            if (!racks.containsKey(id)) {
                throw new CommandFailure("--broker-list names broker " + id + ", which is not registered");
            }
        }
        Map<TopicPartition, List<Integer>> present = CurrentReplicas.afterMoves(
                CurrentReplicas.of(
                        topicsFile == null
                                ? admin.describeTopics()
                                : admin.describeTopics(
                                        PartitionsFile.read(topicsFile).topics())),
                admin.listPartitionReassignments());
        Map<TopicPartition, List<Integer>> plan = new ReplicaPlan(racks).spread(present);
        plan.entrySet().removeIf(move -> move.getValue().equals(present.get(move.getKey())));
        present.keySet().retainAll(plan.keySet());
        write(rollbackFile, present);
        write(proposedFile, plan);
        out().println("Current partition replica assignment");
        out().println(PartitionsFile.text(present));
        out().println();
        out().println("Proposed partition reassignment configuration");
        out().println(PartitionsFile.text(plan));
        out().flush();
        return 0;
    }

    private static void write(@Nullable Path file, Map<TopicPartition, List<Integer>> replicas)
            throws IOException, CommandFailure {
        if (file == null) {
            return;
        }
        String text = PartitionsFile.text(replicas) + "\n";
        try {
            Files.writeString(file, text);
        } catch (IOException e) {
            throw new CommandFailure("cannot write " + file + ": " + ErrorMessages.describe(e));
        }
    }

    private int list(Admin admin) throws Exception {
        List<PartitionReassignment> moves = admin.listPartitionReassignments();
        output.print(
                out(),
                () -> {
                    Table inside = betweenLogDirs(admin);
                    if (inside.isEmpty()) {
                        return table(moves);
                    }
                    table(moves).print(out());
                    return inside;
                },
                () -> moves.stream().map(ReassignPartitionsCommand::json).toList());
        return 0;
    }

    /** The ongoing moves between log directories. They are not in the JSON output; log-dirs --describe has them. */
    private static Table betweenLogDirs(Admin admin) {
        Table table = new Table("Topic", "Partition", "Broker", "LogDir", "FutureLogDir", "OffsetLag");
        LogDirPlan.locations(admin, List.of(), List.of()).forEach((replica, location) -> {
            if (location.future() != null) {
                table.row(
                        replica.partition().topic(),
                        replica.partition().partition(),
                        replica.brokerId(),
                        location.dir() == null ? "-" : location.dir(),
                        location.future(),
                        location.lag());
            }
        });
        return table;
    }

    private static Table table(List<PartitionReassignment> moves) {
        Table table = new Table("Topic", "Partition", "Replicas", "Target", "Adding", "Removing", "Isr", "Leader");
        moves.forEach(move -> table.row(
                move.partition().topic(),
                move.partition().partition(),
                move.replicas(),
                move.target(),
                move.adding(),
                move.removing(),
                move.isr(),
                move.leader() < 0 ? "none" : move.leader()));
        return table;
    }

    private static Map<String, Object> json(PartitionReassignment move) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("topic", move.partition().topic());
        json.put("partition", move.partition().partition());
        json.put("replicas", move.replicas());
        json.put("target", move.target());
        json.put("adding", move.adding());
        json.put("removing", move.removing());
        json.put("isr", move.isr());
        json.put("leader", move.leader());
        return json;
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
