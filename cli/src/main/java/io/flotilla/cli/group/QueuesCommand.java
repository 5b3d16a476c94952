package io.flotilla.cli.group;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Progress;
import io.flotilla.cli.common.RowsReport;
import io.flotilla.client.Admin;
import io.flotilla.client.CancelResult;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.CreateQueueResult;
import io.flotilla.client.DeadLetterId;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.QueueSource;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.retention.ConfigLayers;
import io.flotilla.server.retention.CostOfChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Administers queues. */
@Command(
        name = "queues",
        description = {
            "Create, list, describe, alter, pause, purge, redrive or delete work queues, or cancel a job.",
            "Queue NAME is the topic NAME, the share group NAME and the dead-letter topic NAME.dlq."
        },
        mixinStandardHelpOptions = true)
public final class QueuesCommand implements Callable<Integer> {
    private static final double MS_PER_SECOND = 1e3;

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
        @Option(names = "--create", description = "create a queue, unless it exists with the given settings")
        private boolean create;

        @Option(names = "--list", description = "list all queues")
        private boolean list;

        @Option(
                names = "--describe",
                description = "count the unfinished jobs (DEPTH) and dead letters of --queue, or of all queues")
        private boolean describe;

        @Option(names = "--alter", description = "change configs, or add partitions")
        private boolean alter;

        @Option(names = "--pause", description = "stop delivering jobs; those that fail meanwhile use up no attempt")
        private boolean pause;

        @Option(names = "--resume", description = "end a pause")
        private boolean resume;

        @Option(names = "--purge", description = "remove all unfinished jobs, even locked ones; this cannot be undone")
        private boolean purge;

        @Option(names = "--cancel", description = "remove the job at --partition and --offset; this cannot be undone")
        private boolean cancel;

        @Option(names = "--redrive", description = "move the dead letters, or the one at --offset, back into the queue")
        private boolean redrive;

        @Option(names = "--delete", description = "delete a queue with its jobs, dead letters and configs")
        private boolean delete;
    }

    @Option(names = "--queue", paramLabel = "NAME", description = "queue name")
    private String queue = "";

    @Option(
            names = "--from",
            paramLabel = "TOPIC",
            description = "with --create: bind the queue to this topic, whose new records are then jobs")
    private String source = "";

    @Option(
            names = "--filter",
            paramLabel = "FILTER",
            description = "with --from or --alter: take only the topic's records that this selects; '' selects all")
    private String filter = "";

    @Option(names = "--from-beginning", description = "with --from: also take the records that the topic already has")
    private boolean fromBeginning;

    @Option(names = "--partitions", paramLabel = "N", description = "with --create or --alter: the partition count")
    private int partitions;

    @Option(names = "--replication-factor", paramLabel = "N", description = "with --create: replicas per partition")
    private int replicationFactor;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description = "with --create or --alter: a topic config or a share.* group config; repeatable")
    private Map<String, String> configs = new TreeMap<>();

    @Option(
            names = "--delete-config",
            paramLabel = "KEY",
            description = "with --alter: restore a config's default; repeatable")
    private List<String> deletedConfigs = List.of();

    @Option(names = "--dead-letters", description = "with --purge or --cancel: remove dead letters instead of jobs")
    private boolean deadLetters;

    @Option(names = "--adopt", description = "with --create: adopt the existing topics NAME and NAME.dlq")
    private boolean adopt;

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "with --offset: the partition; 0 by default for a dead letter")
    private int partition;

    @Option(
            names = "--offset",
            paramLabel = "N",
            description = "with --cancel or --redrive: the offset of a job, or of a dead letter in NAME.dlq")
    private long offset;

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "with --cancel: the topic of a bound queue's job; by default its source")
    private String topic = "";

    @Option(names = "--if-exists", description = "with --delete: succeed if there is no such queue")
    private boolean ifExists;

    @Option(names = "--verbose", description = "with --describe: also print the settings")
    private boolean verbose;

    private boolean failed;

    @Override
    @SuppressWarnings("try") // Progress prints until it is closed
    public Integer call() throws Exception {
        checkUsage();
        RowsReport report;
        try (Admin admin = new Admin(cluster.config(Map.of()));
                Progress unused = new Progress(spec.commandLine().getErr()::println, "waiting for the cluster")) {
            report = run(admin);
        }
        output.print(spec.commandLine().getOut(), report::table, report::json);
        return failed ? 1 : 0;
    }

    private void checkUsage() {
        require(action.list || action.describe || !queue.isEmpty(), "specify --queue");
        require(!action.list || !given("--queue"), "--list does not accept --queue");
        require(
                action.create || action.alter || !(given("--partitions") || given("--config")),
                "--partitions and --config require --create or --alter");
        require(action.create || !given("--replication-factor"), "--replication-factor requires --create");
        require(action.alter || deletedConfigs.isEmpty(), "--delete-config requires --alter");
        require(action.purge || action.cancel || !deadLetters, "--dead-letters requires --purge or --cancel");
        require(action.create || !given("--from"), "--from requires --create");
        require(!source.isEmpty() || !given("--from"), "--from is empty; name a topic");
        require(action.alter || given("--from") || !given("--filter"), "--filter requires --from or --alter");
        require(given("--from") || !fromBeginning, "--from-beginning requires --from");
        require((action.cancel && !deadLetters) || !given("--topic"), "--topic requires --cancel, for a job");
        require(action.create || !adopt, "--adopt requires --create");
        require(action.cancel || action.redrive || !given("--offset"), "--offset requires --cancel or --redrive");
        require(given("--offset") || !(action.cancel || given("--partition")), "specify --offset");
        require(!action.cancel || deadLetters || given("--partition"), "specify the job's --partition");
        require(action.delete || !ifExists, "--if-exists requires --delete");
        require(action.describe || !verbose, "--verbose requires --describe");
        require(partitions > 0 || !given("--partitions"), "--partitions is " + partitions + "; use at least 1");
        require(
                replicationFactor > 0 || !given("--replication-factor"),
                "--replication-factor is " + replicationFactor + "; use at least 1");
        require(
                !action.alter || partitions > 0 || !configs.isEmpty() || !deletedConfigs.isEmpty() || given("--filter"),
                "--alter needs --config, --delete-config, --filter or --partitions");
    }

    private boolean given(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    private void require(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private RowsReport run(Admin admin) throws CommandFailure, InterruptedException {
        QueueAdmin queues = admin.queues();
        if (action.list) {
            var report = new RowsReport("queue");
            queues.listQueues().forEach(report::row);
            return report;
        } else if (action.describe) {
            return describe(queues);
        } else if (action.create) {
            printCostOfAdoption(admin);
            CreateQueueResult made = source.isEmpty()
                    ? queues.createQueue(queue, partitions, replicationFactor, configs, adopt)
                    : queues.createQueue(
                            queue,
                            new QueueSource(source, filter, fromBeginning),
                            partitions,
                            replicationFactor,
                            configs,
                            adopt);
            made.warnings().forEach(warning -> warn(queue, warning));
            return result("result", made.adopted() ? "adopted" : made.created() ? "created" : "exists");
        } else if (given("--offset")) {
            return action.redrive || deadLetters ? finishDeadLetter(queues) : cancelJob(queues);
        } else if (action.alter) {
            List<ConfigChange> changes = new ArrayList<>();
            configs.forEach((key, value) -> changes.add(ConfigChange.set(key, value)));
            deletedConfigs.forEach(key -> changes.add(ConfigChange.delete(key)));
            if (given("--filter")) {
                String key = GroupConfigKey.SHARE_FILTER.key();
                changes.add(filter.isEmpty() ? ConfigChange.delete(key) : ConfigChange.set(key, filter));
            }
            var cost = CostOfChange.ofQueue(admin, queue, changes);
            if (cost.isPossible()) {
                cost.print(spec.commandLine().getErr(), CostOfChange.BRIEF);
            }
            queues.alterQueue(queue, partitions, changes);
            return result("result", "altered");
        } else if (action.pause) {
            queues.pauseQueue(queue);
            return result("result", "paused");
        } else if (action.resume) {
            queues.resumeQueue(queue);
            return result("result", "resumed");
        } else if (action.purge) {
            return result("purged", deadLetters ? queues.purgeDeadLetters(queue) : queues.purgeQueue(queue));
        } else if (action.redrive) {
            return result("redriven", queues.redriveQueue(queue));
        }
        boolean deleted = queues.deleteQueue(queue);
        if (!deleted && !ifExists) {
            throw new CommandFailure("there is no queue '" + queue + "'; see --list, or add --if-exists");
        }
        return result("result", deleted ? "deleted" : "absent");
    }

    private void printCostOfAdoption(Admin admin) throws InterruptedException {
        List<ConfigChange> changes = configs.entrySet().stream()
                .filter(config -> ConfigLayers.has(config.getKey()))
                .map(config -> ConfigChange.set(config.getKey(), config.getValue()))
                .toList();
        if (adopt && !changes.isEmpty() && admin.describeTopics().containsKey(queue)) {
            CostOfChange.ofQueue(admin, queue, changes).print(spec.commandLine().getErr(), CostOfChange.BRIEF);
        }
    }

    private RowsReport cancelJob(QueueAdmin queues) throws CommandFailure {
        CancelResult job = topic.isEmpty()
                ? queues.cancelJob(queue, partition, offset)
                : queues.cancelJob(queue, new TopicPartition(topic, partition), offset);
        if (!job.cancelled()) {
            throw new CommandFailure(
                    "the job at offset " + offset + " of partition " + partition + " is already finished");
        } else if (job.locked()) {
            warn(queue, "a worker held the job, and may still complete it");
        }
        return result("result", "cancelled");
    }

    private RowsReport finishDeadLetter(QueueAdmin queues) throws CommandFailure {
        var letter = new DeadLetterId(partition, offset);
        if (!(action.redrive ? queues.redriveDeadLetter(queue, letter) : queues.deleteDeadLetter(queue, letter))) {
            throw new CommandFailure("the dead letter at offset " + offset + " is already redriven or removed");
        }
        return action.redrive ? result("redriven", 1) : result("result", "cancelled");
    }

    private RowsReport result(String key, Object value) {
        var report = new RowsReport("queue " + key);
        report.row(queue, value);
        return report;
    }

    private RowsReport describe(QueueAdmin queues) {
        var report = new RowsReport("queue depth oldestSeconds locked waiting deadLettering deadLetters"
                + (verbose || output.isJson() ? " partitions replicationFactor configs" : "")
                + (output.isJson() ? " source filter paused" : ""));
        for (String name : given("--queue") ? List.of(queue) : queues.listQueues()) {
            try {
                QueueDescription found = queues.describeQueue(name);
                found.warnings().forEach(warning -> warn(name, warning));
                if (!found.source().isEmpty() && !output.isJson()) { // not in the table, which scripts split at spaces
                    warn(
                            name,
                            "bound to topic '" + found.source() + "'"
                                    + (found.filter().isEmpty()
                                            ? ""
                                            : " with the filter: " + ErrorMessages.escape(found.filter())));
                }
                report.row(
                        name,
                        found.depth().isPresent() ? found.depth().getAsLong() : null,
                        found.oldestAgeMs().isPresent() ? found.oldestAgeMs().getAsLong() / MS_PER_SECOND : null,
                        found.locked(),
                        found.waiting(),
                        found.deadLettering(),
                        found.deadLetters().isPresent() ? found.deadLetters().getAsLong() : null,
                        found.partitions(),
                        found.replicationFactor(),
                        found.configs(),
                        found.source(),
                        found.filter(),
                        found.paused());
            } catch (FlotillaException e) {
                failed = true;
                warn(name, e.error().code() + ": " + e.error().message());
            }
        }
        return report;
    }

    private void warn(String name, String message) {
        spec.commandLine().getErr().println("queue '" + name + "': " + message);
    }
}
