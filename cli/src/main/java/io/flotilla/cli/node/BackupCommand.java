package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Table;
import io.flotilla.model.time.SystemClock;
import io.flotilla.quorum.raft.storage.StoragePreflight;
import io.flotilla.server.backup.ClusterBackup;
import io.flotilla.server.backup.Manifest;
import io.flotilla.server.backup.NodeBackup;
import io.flotilla.server.backup.NodeRestore;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Backs up and restores stopped nodes; see docs/operate/backup.md. */
@Command(name = "backup", description = "Back up the directories of a stopped node, verify a backup, or restore it.")
public final class BackupCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    /** The node whose directories are read or written. */
    static final class NodeOptions {
        @Option(
                names = {"-c", "--config"},
                required = true,
                paramLabel = "FILE",
                description = "the node's server.properties")
        @SuppressWarnings("NullAway.Init") // picocli sets it
        private Path file;

        @Option(names = "--override", paramLabel = "KEY=VALUE", description = "override a key of the file")
        private Map<String, String> overrides = new LinkedHashMap<>();

        NodeConfig load() throws CommandFailure {
            try {
                return NodeConfig.load(file, overrides, System.getenv());
            } catch (ConfigException e) {
                throw new CommandFailure(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Whether the other nodes are restored too. */
    static final class Scope {
        @Option(
                names = "--generation",
                required = true,
                paramLabel = "N",
                description = "restore the whole cluster: 1 the first time, higher each later time,"
                        + " and the same on every node")
        private int generation;

        @Option(
                names = "--rejoin",
                required = true,
                description = "restore only this broker's logs; the other nodes keep their data")
        private boolean rejoin;
    }

    @Command(name = "create", description = "Copy a stopped node into DIR/node-ID, with checksums.")
    void create(
            @Mixin NodeOptions node,
            @Option(
                            names = "--to",
                            required = true,
                            paramLabel = "DIR",
                            description = "the backup; the same for every node")
                    Path backup)
            throws IOException, CommandFailure {
        print(List.of(NodeBackup.create(node.load(), backup, Instant.ofEpochMilli(new SystemClock().wallMs()))));
    }

    @Command(
            name = "verify",
            description = "Check every checksum, and that the nodes form one consistent backup of a cluster.")
    void verify(
            @Parameters(paramLabel = "DIR", description = "the backup") Path backup,
            @Option(names = "--node", paramLabel = "ID", description = "check only this node's checksums") @Nullable
                    Integer node)
            throws IOException {
        if (node != null) {
            print(List.of(ClusterBackup.verifyNode(backup, node)));
            return;
        }
        try (ClusterBackup cluster = ClusterBackup.open(backup)) {
            for (int id : cluster.nodes().keySet()) {
                ClusterBackup.verifyNode(backup, id);
            }
            print(cluster.nodes().values());
            say("This is a consistent backup of cluster " + cluster.clusterId() + " in generation "
                    + cluster.generation() + ".");
        }
    }

    @Command(name = "restore", description = "Fill the empty directories of a stopped node from a backup.")
    void restore(
            @Mixin NodeOptions node,
            @Option(names = "--from", required = true, paramLabel = "DIR", description = "the backup") Path backup,
            @ArgGroup(multiplicity = "1") Scope scope,
            @Option(
                            names = "--keep-voters",
                            description = "with --generation: the voters are those of the backup,"
                                    + " not of controller.quorum.voters")
                    boolean keepVoters)
            throws IOException, CommandFailure {
        NodeConfig config = node.load();
        NodeRestore restore = new NodeRestore(config, backup);
        if (scope.rejoin) {
            restore.rejoin();
            say("Restored the logs of node " + config.nodeId() + ". Start it.");
        } else {
            restore.withCluster(scope.generation, keepVoters).forEach(this::say);
            say("Restored node " + config.nodeId() + " in generation " + scope.generation
                    + ". Start the nodes once all of them are restored.");
        }
        if (config.joinsQuorum()
                && !StoragePreflight.isFormatted(config.quorum().metadataDir())) {
            say("This controller is not a voter. Once it runs, add it with flotilla metadata-quorum add-controller.");
        }
    }

    private void print(Collection<Manifest> nodes) {
        Table table = new Table("NODE", "CLUSTER", "CREATED", "LOG-DIRS", "METADATA", "BYTES");
        nodes.forEach(node -> table.row(
                node.nodeId(),
                node.clusterId(),
                node.created().truncatedTo(ChronoUnit.SECONDS),
                node.logDirs(),
                node.hasMetadata() ? "yes" : "no",
                node.bytes()));
        table.print(spec.commandLine().getOut());
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
