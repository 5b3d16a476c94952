package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Table;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.server.controller.MetadataRecovery;
import io.flotilla.server.controller.MetadataRecovery.Report;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Forces a new quorum after a majority of voters is permanently lost, or after restoring the metadata from a copy. */
@Command(
        name = "recover",
        description = {
            "Force a new single-voter quorum after a majority of voters is permanently lost, or after restoring"
                    + " the metadata directory from a copy.",
            "Stop a surviving voter and run this on its host. Without --accept-data-loss it only "
                    + "prints the node's state: compare all surviving voters and choose the one with the highest "
                    + "term, then index."
        },
        mixinStandardHelpOptions = true)
final class RecoverQuorumCommand implements Callable<Integer> {
    private static final List<String> LOSSES = List.of(
            "This directory lacks any metadata that was committed after LastIndex. Recovery would lose:",
            "- the latest topics, partitions, configs, users and ACLs; logs are kept. Deleted topics may reappear,"
                    + " empty;",
            "- the latest ISR changes: a replica that had left the ISR may become leader, and"
                    + " records acknowledged since it left then remain only in the other replicas' .damaged-N folders;",
            "- the latest registrations: a broker whose registration is lost shuts down and must" + " be restarted.",
            "Recover only one voter: recovering a second one would create a divergent metadata log.");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(
            names = "--metadata-dir",
            required = true,
            paramLabel = "DIR",
            description = "the node's metadata.log.dir; by default __metadata in one of its log.dirs")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path directory;

    @Option(
            names = "--accept-data-loss",
            description = "perform the recovery; metadata changes not replicated to this voter are lost")
    private boolean accepted;

    @Override
    public Integer call() throws IOException, CommandFailure {
        PrintWriter out = spec.commandLine().getOut();
        if (!accepted) {
            Report found = inspect();
            found(found).print(out);
            if (found.alone()) {
                out.println("This node is the only voter: recover it only if this directory was restored or emptied.");
            }
            LOSSES.forEach(out::println);
            printMirrors(found, out);
            out.println("Nothing was changed. To proceed, rerun on exactly one voter with --accept-data-loss");
            out.flush();
            return 0;
        }
        Report done = recover();
        found(done).print(out);
        out.println("Node " + done.nodeId() + " is the only voter of a new quorum. The previous storage is in "
                + done.backup().orElseThrow()
                + (done.alone()
                        ? ". Start this node."
                        : ". Do not recover any other voter. Start this node; empty the metadata directories of"
                                + " the others before they start, and add them again."));
        printMirrors(done, out);
        out.flush();
        return 0;
    }

    private static void printMirrors(Report report, PrintWriter out) {
        report.mirroredTopics()
                .forEach((mirror, topics) ->
                        out.println("In this metadata, mirror '" + mirror + "' still copies " + String.join(",", topics)
                                + ". A topic that was promoted since keeps its records, but is not served"
                                + " until you run, at feature level "
                                + FeatureRange.DISTINCT_IDS + " or later: flotilla mirror --name " + mirror
                                + " --promote --force --topics TOPIC,..."));
    }

    private Report inspect() throws CommandFailure {
        try {
            return MetadataRecovery.inspect(directory);
        } catch (IOException e) {
            throw new CommandFailure(ErrorMessages.describe(e));
        }
    }

    private Report recover() throws CommandFailure {
        try {
            return MetadataRecovery.recover(directory);
        } catch (IOException e) {
            throw new CommandFailure(ErrorMessages.describe(e));
        }
    }

    private static Table found(Report report) {
        return new Table("ClusterId:", report.clusterId())
                .row("NodeId:", report.nodeId())
                .row("CurrentVoters:", report.voters())
                .row("LastTerm:", report.term())
                .row("LastIndex:", report.index())
                .row("LastWritten:", Instant.ofEpochMilli(report.writtenAtMs()))
                .row("MetadataRevision:", report.revision())
                .row("HistoryId:", report.historyId())
                .row("Topics:", report.topics())
                .row("Brokers:", report.brokers());
    }
}
