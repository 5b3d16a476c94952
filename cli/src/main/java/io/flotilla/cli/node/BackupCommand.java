package io.flotilla.cli.node;

import com.google.common.base.Joiner;
import com.google.common.collect.Maps;
import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Table;
import io.flotilla.model.time.SystemClock;
import io.flotilla.quorum.raft.storage.StoragePreflight;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.CheckpointRestore;
import io.flotilla.server.backup.CheckpointVerifier;
import io.flotilla.server.backup.ClusterBackup;
import io.flotilla.server.backup.Manifest;
import io.flotilla.server.backup.NodeBackup;
import io.flotilla.server.backup.NodeDirectories;
import io.flotilla.server.backup.NodeFile;
import io.flotilla.server.backup.NodeRestore;
import io.flotilla.server.backup.RestoreOptions;
import io.flotilla.server.backup.RestoredSettings;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.server.remote.ObjectStoreClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Backs up and restores stopped nodes; see docs/operate/backup.md and docs/operate/offline-backup.md. */
@Command(
        name = "backup",
        subcommands = {AdoptCommand.class, RestoreTopicCommand.class},
        description = "List, verify and restore checkpoints in remote storage, or copies of stopped nodes.")
public final class BackupCommand {
    private static final String SELECTOR = "latest|ID|TIME";
    static final String ANY_CLUSTER = "_any_";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    InheritedHelp help = new InheritedHelp();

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

    /** The remote storage that is read, for which no node's file is needed. */
    static final class BucketOptions {
        @Option(
                names = {"-c", "--config"},
                paramLabel = "FILE",
                description = "a node's server.properties")
        private @Nullable Path file;

        @Option(
                names = "--override",
                paramLabel = "KEY=VALUE",
                description = "override a key of the file; without a file, give remote.storage.uri")
        private Map<String, String> overrides = new LinkedHashMap<>();

        @Option(names = "--checkpoint", paramLabel = SELECTOR, description = "this checkpoint only")
        @Nullable
        String checkpoint;

        NodeConfig load() throws ConfigException {
            if (file != null) {
                return NodeConfig.load(file, overrides, System.getenv());
            }
            Map<String, String> keys = new LinkedHashMap<>(Map.of(
                    "process.roles",
                    "broker",
                    "node.id",
                    "0",
                    "cluster.id",
                    ANY_CLUSTER,
                    "log.dirs",
                    "unused",
                    "controller.quorum.bootstrap.servers",
                    "unused:1"));
            overrides.keySet().stream()
                    .filter(key -> key.matches("cluster\\.id|remote\\..*"))
                    .forEach(key -> keys.put(key, overrides.get(key)));
            return NodeConfig.of(
                    "--override",
                    ServerProperties.of(
                            "--override",
                            keys,
                            Maps.filterKeys(System.getenv(), name -> name.matches("FLOTILLA_(CLUSTER_ID|REMOTE_.*)"))));
        }
    }

    /** What is restored. */
    static final class Source {
        @Option(names = "--from", required = true, paramLabel = "DIR", description = "a copy of stopped nodes")
        private @Nullable Path backup;

        @Option(
                names = "--checkpoint",
                required = true,
                paramLabel = SELECTOR,
                description = "a checkpoint in remote storage, with ID as flotilla backup list shows it;"
                        + " the same on every node")
        private String checkpoint = "";
    }

    /** The options of a restore from a checkpoint. */
    static final class CheckpointOptions {
        @Option(
                names = "--brokers",
                split = ",",
                paramLabel = "ID",
                description = "move all replicas to these brokers; the same on every node")
        private List<Integer> brokers = new ArrayList<>();

        @Option(
                names = "--settings",
                paramLabel = "add|check|skip",
                description = "if the file lacks saved settings: add them (default), fail, or do without")
        private RestoreOptions.@Nullable Settings settings;

        @Option(names = "--read-only", description = "neither this nor the cluster writes to the bucket; needs an id")
        private boolean readOnly;

        @Option(names = "--skip-corrupt", description = "restore what is intact, and list what is lost")
        private boolean skipCorrupt;

        @Option(names = "--insecure", description = "let a secure cluster start without TLS, logins and ACLs")
        private boolean insecure;

        boolean isAnyGiven() {
            return !brokers.isEmpty() || settings != null || readOnly || skipCorrupt || insecure;
        }

        RestoreOptions toRestore(String selector, OptionalInt generation) {
            return new RestoreOptions(
                    selector,
                    generation,
                    new TreeSet<>(brokers),
                    Objects.requireNonNullElse(settings, RestoreOptions.Settings.ADD),
                    readOnly,
                    skipCorrupt,
                    insecure);
        }
    }

    /** Whether the other nodes are restored too. */
    static final class Scope {
        @Option(
                names = "--whole-cluster",
                required = true,
                description = "every node is restored, in the next unused generation")
        private boolean wholeCluster;

        @Option(
                names = "--generation",
                required = true,
                paramLabel = "N",
                description = "every node is restored, in this generation")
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

    @Command(name = "list", description = "List the checkpoints in remote storage, or describe one.")
    void list(@Mixin BucketOptions options) throws IOException, ConfigException, CommandFailure {
        NodeConfig config = options.load();
        try (ObjectStoreClient store = store(config)) {
            BucketBackup bucket = bucket(store, config);
            if (options.checkpoint != null) {
                BucketBackup.Entry entry = bucket.select(options.checkpoint);
                describe(bucket, bucket.load(entry));
                bucket.describeChoice(options.checkpoint, entry).forEach(this::warn);
                return;
            }
            Table table = new Table("CHECKPOINT", "TIME", "CLUSTER", "STALE-PARTITIONS", "PINS");
            Map<String, List<String>> pins = bucket.pins();
            bucket.list()
                    .forEach(entry -> table.row(
                            entry.id(),
                            entry.time(),
                            bucket.clusterId(),
                            entry.key().stalePartitions(),
                            String.join(",", pins.getOrDefault(entry.id(), List.of("-")))));
            table.print(spec.commandLine().getOut());
        }
    }

    /** start-cluster.sh reads these lines. */
    private void describe(BucketBackup bucket, BucketBackup.Loaded saved) {
        say("Checkpoint: " + saved.entry());
        say("Cluster:    " + saved.image().clusterId());
        say("Brokers:    " + Joiner.on(' ').join(saved.image().brokers().byId().keySet()));
        say("Partitions: " + saved.checkpoint().getPartitions());
        say("LogBytes:   " + saved.checkpoint().getLogBytes());
        say("Secure:     " + (RestoredSettings.of(saved, -1).isSecure() ? "yes" : "no"));
        bucket.describeGaps(saved).forEach(this::say);
    }

    private ObjectStoreClient store(NodeConfig config) throws CommandFailure {
        return ObjectStoreClient.openForCommand(
                config.remote()
                        .orElseThrow(() -> new CommandFailure(
                                "remote.storage.uri is not set; give it in --config or with --override")),
                this::warn);
    }

    private static BucketBackup bucket(ObjectStoreClient store, NodeConfig config) throws IOException {
        return BucketBackup.open(store, Optional.of(config.clusterId()).filter(id -> !id.equals(ANY_CLUSTER)))
                .ofGeneration(new NodeDirectories(config).generation());
    }

    private void verifyCheckpoint(BucketOptions options) throws IOException, ConfigException, CommandFailure {
        NodeConfig config = options.load();
        try (ObjectStoreClient store = store(config)) {
            BucketBackup bucket = bucket(store, config);
            BucketBackup.Loaded saved =
                    bucket.load(bucket.select(options.checkpoint == null ? "latest" : options.checkpoint));
            describe(bucket, saved);
            CheckpointVerifier.Report report = CheckpointVerifier.verify(bucket, saved);
            say("Tiered:     " + report.tieredObjects() + " objects");
            say("Orphans:    " + report.orphanCount());
            report.orphans().forEach(key -> say("  " + store.uri(key)));
            if (report.orphanCount() > report.orphans().size()) {
                say("  and " + (report.orphanCount() - report.orphans().size()) + " more");
            }
            if (!report.defects().isEmpty()) {
                throw new CommandFailure(String.join("\n", report.defects()));
            }
            say("Every object of this checkpoint is intact.");
        }
    }

    @Command(name = "pin", description = "Keep a checkpoint (by default the latest) until it is unpinned.")
    void pin(
            @Mixin BucketOptions options,
            @Option(
                            names = "--name",
                            paramLabel = "NAME",
                            defaultValue = "operator",
                            description = "a checkpoint can have several pins")
                    String name)
            throws IOException, ConfigException, CommandFailure {
        NodeConfig config = options.load();
        try (ObjectStoreClient store = store(config)) {
            BucketBackup bucket = bucket(store, config);
            BucketBackup.Entry entry = bucket.select(options.checkpoint == null ? "latest" : options.checkpoint);
            require(new Pins.Pin(0, name, true).restore().isEmpty(), "pin", "the names restore-N belong to restores");
            bucket.pin(entry, name);
            say("Pinned checkpoint " + entry + " as " + name + ".");
        }
    }

    @Command(name = "unpin", description = "Remove a pin, so that its checkpoint can expire.")
    void unpin(
            @Mixin BucketOptions options,
            @Option(
                            names = "--name",
                            paramLabel = "NAME",
                            defaultValue = "operator",
                            description = "as flotilla backup list shows it")
                    String name)
            throws IOException, ConfigException, CommandFailure {
        String id = Objects.requireNonNullElse(options.checkpoint, "");
        require(id.matches("[\\w-]+/\\d{1,18}"), "unpin", "--checkpoint must be an id from flotilla backup list");
        NodeConfig config = options.load();
        try (ObjectStoreClient store = store(config)) {
            List<String> left = bucket(store, config).unpin(id, name);
            say("Unpinned checkpoint " + id + "." + (left.isEmpty() ? "" : " It still has the pins " + left + "."));
        }
    }

    @Command(
            name = "verify",
            description = "Check every checksum of a checkpoint (by default the latest), and list orphans."
                    + " With DIR, check that copy, and that its nodes are consistent.")
    void verify(
            @Parameters(paramLabel = "DIR", arity = "0..1", description = "a copy of stopped nodes") @Nullable
                    Path backup,
            @Option(names = "--node", paramLabel = "ID", description = "check only this node's checksums") @Nullable
                    Integer node,
            @Mixin BucketOptions options)
            throws IOException, ConfigException, CommandFailure {
        if (backup == null) {
            require(node == null, "verify", "--node needs DIR");
            verifyCheckpoint(options);
            return;
        }
        require(
                options.file == null && options.checkpoint == null && options.overrides.isEmpty(),
                "verify",
                "DIR excludes --config, --override and --checkpoint");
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
            @ArgGroup(multiplicity = "1") Source source,
            @ArgGroup @Nullable Scope scope,
            @Mixin CheckpointOptions more,
            @Option(
                            names = "--keep-voters",
                            description = "with --from: the voters are those of the backup,"
                                    + " not of controller.quorum.voters")
                    boolean keepVoters,
            @Option(
                            names = "--non-voter",
                            description = "confirm that this controller, which lacks"
                                    + " controller.quorum.voters, is not in that list on any other node")
                    boolean nonVoter)
            throws IOException, CommandFailure, InterruptedException {
        boolean rejoin = scope != null && scope.rejoin;
        OptionalInt generation =
                scope == null || scope.wholeCluster ? OptionalInt.empty() : OptionalInt.of(scope.generation);
        require(source.backup == null || scope != null, "restore", "--from needs --whole-cluster or --rejoin");
        require(source.backup != null || !(rejoin || keepVoters), "restore", "--rejoin and --keep-voters need --from");
        require(source.backup == null || !more.isAnyGiven(), "restore", "--from takes no option for checkpoints");
        require(!more.readOnly || source.checkpoint.contains("/"), "restore", "--read-only needs a checkpoint's id");
        require(more.brokers.stream().allMatch(id -> id >= 0), "restore", "--brokers takes ids of 0 or more");
        NodeConfig config = node.load();
        require(
                !nonVoter || (config.joinsQuorum() && !keepVoters),
                "restore",
                "--non-voter is for a controller without controller.quorum.voters, and excludes --keep-voters");
        if (config.joinsQuorum() && !(rejoin || keepVoters || nonVoter)) {
            throw unknownVoters(config, source.backup != null);
        }
        if (source.backup == null) {
            try (ObjectStoreClient store = store(config)) {
                var file = new NodeFile(node.file, node.overrides, System.getenv());
                RestoreOptions options = more.toRestore(source.checkpoint, generation);
                sayRestored(config, new CheckpointRestore(file, bucket(store, config), options, this::say).run());
            }
        } else if (rejoin) {
            new NodeRestore(config, node.file, source.backup).rejoin();
            say("Restored the logs of node " + config.nodeId() + ". Start it.");
        } else {
            var result = new NodeRestore(config, node.file, source.backup).withCluster(generation, keepVoters);
            result.notes().forEach(this::say);
            sayRestored(config, result.generation());
        }
        if (config.joinsQuorum()
                && !StoragePreflight.isFormatted(config.quorum().metadataDir())) {
            say("This controller is not a voter. Once it runs, add it with flotilla metadata-quorum add-controller.");
        }
    }

    private static IOException unknownVoters(NodeConfig config, boolean offline) {
        return new IOException("controller " + config.nodeId() + " has no controller.quorum.voters, as after it was"
                + " added or replaced. It would get no metadata, and the cluster may need its vote to start. "
                + (offline ? "Restore every node with --keep-voters, or give" : "Give")
                + " every voter the same list, here with --override controller.quorum.voters=LIST. If the list of the"
                + " others omits this node, and a majority of it is restored, add --non-voter");
    }

    private void sayRestored(NodeConfig config, int generation) {
        say("Restored node " + config.nodeId() + " in generation " + generation
                + ". Start the nodes once all of them are restored in this generation.");
        say("Nothing will expire until you run flotilla backup adopt.");
    }

    private void require(boolean holds, String command, String usageError) {
        if (!holds) {
            throw new ParameterException(spec.subcommands().get(command), usageError);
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

    private void warn(String line) {
        spec.commandLine().getErr().println(line);
        spec.commandLine().getErr().flush();
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
