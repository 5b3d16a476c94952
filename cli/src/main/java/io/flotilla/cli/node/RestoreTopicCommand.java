package io.flotilla.cli.node;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.topic.TopicRestorer;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.remote.ObjectStoreClient;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Restores one topic into a running cluster; see docs/operate/restore-topic.md. */
@Command(
        name = "restore-topic",
        description = "Restore one topic into the running cluster, by default from the newest checkpoint that has it."
                + " Repeat the command if it is interrupted; delete the topic to cancel it.")
final class RestoreTopicCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private BackupCommand.BucketOptions bucket = new BackupCommand.BucketOptions();

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "the topic in the checkpoint")
    private String topic = "";

    @Option(names = "--as", paramLabel = "NAME", description = "a new name; groups then get no offsets or share state")
    private @Nullable String as;

    @Option(
            names = "--topic-config",
            paramLabel = "KEY=VALUE",
            description = "replace a config of the topic, such as retention.ms=-1")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(names = "--skip-group", paramLabel = "GROUP", description = "restore nothing of this group")
    private Set<String> skippedGroups = new TreeSet<>();

    @Option(names = "--skip-schemas", description = "import none of the schemas that the records need")
    private boolean skipsSchemas;

    @Override
    public Integer call() throws IOException, ConfigException, CommandFailure, InterruptedException {
        NodeConfig config = bucket.load();
        RemoteConfig remote = config.remote()
                .orElseThrow(() ->
                        new CommandFailure("remote.storage.uri is not set; give it in --config or with --override"));
        try (ObjectStoreClient store = ObjectStoreClient.openForCommand(remote, this::say);
                Admin admin = new Admin(cluster.config(Map.of()))) {
            String clusterId = config.clusterId().equals(BackupCommand.ANY_CLUSTER)
                    ? admin.describeCluster().clusterId()
                    : config.clusterId();
            BucketBackup backup = BucketBackup.open(store, Optional.of(clusterId))
                    .ofGeneration(admin.describeRemoteStorage().generation());
            new TopicRestorer(backup, admin, new SystemClock(), this::say)
                    .run(new TopicRestorer.Request(
                            topic,
                            as == null ? topic : as,
                            Optional.ofNullable(bucket.checkpoint),
                            configs,
                            skippedGroups,
                            skipsSchemas));
        }
        return 0;
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
