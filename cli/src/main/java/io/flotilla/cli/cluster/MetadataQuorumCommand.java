package io.flotilla.cli.cluster;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.QuorumAdmin;
import io.flotilla.client.QuorumDescription;
import io.flotilla.client.QuorumStep;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Describes the metadata quorum, and changes its voters or leader. */
@Command(
        name = "metadata-quorum",
        description = "Describe or reconfigure the metadata quorum.",
        subcommands = RecoverQuorumCommand.class,
        mixinStandardHelpOptions = true)
public final class MetadataQuorumCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    static final class View {
        @Option(names = "--status", description = "leader, epoch, high watermark, lag, voters")
        private boolean status;

        @Option(names = "--replication", description = "replication progress of each node")
        private boolean replication;
    }

    @Command(name = "describe", description = "Describe the quorum.", mixinStandardHelpOptions = true)
    int describe(@Mixin ClusterOptions cluster, @Mixin OutputOptions output, @ArgGroup(multiplicity = "1") View view)
            throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            QuorumDescription quorum = admin.describeQuorum();
            output.print(
                    spec.commandLine().getOut(),
                    () -> view.status ? status(quorum) : replication(quorum),
                    () -> quorum);
        }
        return 0;
    }

    /** The controller to add or remove, and the timeout. */
    static final class Change {
        @Option(names = "--controller-id", required = true, paramLabel = "ID", description = "the controller's node.id")
        private int controllerId;

        @Option(
                names = "--timeout-ms",
                defaultValue = "120000",
                description = "maximum time to wait; default: ${DEFAULT-VALUE}")
        private long timeoutMs;
    }

    @Command(
            name = "add-controller",
            description = "Add a voter: a controller that was started without controller.quorum.voters.",
            mixinStandardHelpOptions = true)
    int addController(
            @Mixin ClusterOptions cluster,
            @Mixin OutputOptions output,
            @Mixin Change change,
            @Option(
                            names = "--endpoint",
                            required = true,
                            paramLabel = "HOST:PORT",
                            description = "the controller's INTERNAL listener")
                    String endpoint)
            throws IOException, CommandFailure {
        return change(
                cluster,
                output,
                change.timeoutMs,
                new Goal(quorum -> isVoter(quorum, change.controllerId), "node " + change.controllerId + " is a voter"),
                (quorum, patience) -> quorum.addController(change.controllerId, endpoint, patience));
    }

    @Command(
            name = "remove-controller",
            description = "Permanently remove a voter; if it is running, it shuts down.",
            mixinStandardHelpOptions = true)
    int removeController(
            @Mixin ClusterOptions cluster,
            @Mixin OutputOptions output,
            @Mixin Change change,
            @Option(
                            names = {"-d", "--controller-directory-id"},
                            paramLabel = "ID",
                            description = "ignored: the node id identifies a voter")
                    @Nullable
                    String unusedDirectoryId)
            throws IOException, CommandFailure {
        return change(
                cluster,
                output,
                change.timeoutMs,
                new Goal(
                        quorum -> !isVoter(quorum, change.controllerId),
                        "node " + change.controllerId + " is no longer a voter"),
                (quorum, patience) -> quorum.removeController(change.controllerId, patience));
    }

    @Command(
            name = "transfer",
            description = "Transfer quorum leadership to another voter, making it the active controller.",
            mixinStandardHelpOptions = true)
    int transfer(
            @Mixin ClusterOptions cluster,
            @Mixin OutputOptions output,
            @Option(names = "--to", required = true, paramLabel = "ID", description = "the new leader's node.id")
                    int to,
            @Option(
                            names = "--timeout-ms",
                            defaultValue = "30000",
                            description = "maximum time to wait; default: ${DEFAULT-VALUE}")
                    long timeoutMs)
            throws IOException, CommandFailure {
        return change(
                cluster,
                output,
                timeoutMs,
                new Goal(quorum -> quorum.leaderId() == to, "node " + to + " is the leader"),
                (quorum, patience) -> quorum.transferLeadership(to, patience));
    }

    /** Performs a quorum change and waits for it. */
    private interface Request {
        QuorumStep make(QuorumAdmin quorum, QuorumAdmin.Patience patience);
    }

    /** The state that a change brings about, and how to report it. */
    private record Goal(Predicate<QuorumDescription> isReached, String detail) {}

    private int change(ClusterOptions cluster, OutputOptions output, long timeoutMs, Goal goal, Request request)
            throws IOException, CommandFailure {
        PrintWriter progress = spec.commandLine().getErr();
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            boolean needed = isNeeded(admin, goal);
            QuorumStep last = request.make(
                    admin.quorum(),
                    new QuorumAdmin.Patience(Duration.ofMillis(timeoutMs), step -> progress.println(step.detail())));
            // If the old leader is slow to respond, the broker asks the new one, which finds the change complete.
            QuorumStep end = needed && last.state() == QuorumStep.State.NOT_NEEDED
                    ? new QuorumStep(QuorumStep.State.DONE, goal.detail(), last.voters())
                    : last;
            output.print(spec.commandLine().getOut(), () -> changed(end), () -> end);
        }
        return 0;
    }

    /** False also if the user may not describe the quorum. */
    private static boolean isNeeded(Admin admin, Goal goal) {
        try {
            return !goal.isReached().test(admin.describeQuorum());
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
                throw e;
            }
            return false;
        }
    }

    private static boolean isVoter(QuorumDescription quorum, int id) {
        return quorum.voters().stream().anyMatch(voter -> voter.id() == id);
    }

    private static Table changed(QuorumStep end) {
        return new Table("Result:", end.detail()).row("CurrentVoters:", end.voters());
    }

    private static Table status(QuorumDescription quorum) {
        return new Table("ClusterId:", quorum.clusterId())
                .row("LeaderId:", quorum.leaderId())
                .row("LeaderEpoch:", quorum.leaderEpoch())
                .row("HighWatermark:", quorum.highWatermark())
                .row("MaxFollowerLag:", quorum.maxFollowerLag())
                .row("CurrentVoters:", ids(quorum.voters()))
                .row("CurrentObservers:", ids(quorum.observers()))
                .row("MetadataRevision:", quorum.metadataRevision())
                .row("LiveVoters:", quorum.liveVoters().toString());
    }

    private static Table replication(QuorumDescription quorum) {
        Table table = new Table("NodeId", "Endpoint", "LogEndIndex", "Lag", "Status");
        quorum.voters().forEach(node -> row(table, node, node.id() == quorum.leaderId() ? "Leader" : "Follower"));
        quorum.observers().forEach(node -> row(table, node, "Observer"));
        return table;
    }

    private static void row(Table table, QuorumDescription.Node node, String status) {
        table.row(node.id(), node.endpoint(), node.logEndIndex(), node.lag(), status);
    }

    private static String ids(List<QuorumDescription.Node> nodes) {
        return nodes.stream().map(QuorumDescription.Node::id).toList().toString();
    }
}
