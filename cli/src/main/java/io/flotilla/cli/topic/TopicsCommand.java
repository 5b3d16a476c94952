package io.flotilla.cli.topic;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OptionRules;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.ShellWords;
import io.flotilla.cli.common.Table;
import io.flotilla.cli.common.TopicFilter;
import io.flotilla.cli.reassign.ReplicationFactorChange;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MinIsrWarning;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TrashRules;
import io.flotilla.proto.v1.Topic;
import io.flotilla.server.input.ErrorMessages;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Creates, lists, describes, alters and deletes topics, and verifies their replicas. */
@Command(
        name = "topics",
        description = "Create, list, describe, alter or delete topics.",
        mixinStandardHelpOptions = true)
public final class TopicsCommand implements Callable<Integer> {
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
        @Option(names = "--create", description = "create the topic")
        private boolean create;

        @Option(names = "--list", description = "print the names of all topics")
        private boolean list;

        @Option(names = "--describe", description = "print partitions, leaders, replicas and in-sync replicas")
        private boolean describe;

        @Option(
                names = "--alter",
                description = "increase the partition count to --partitions, or change the --replication-factor")
        private boolean alter;

        @Option(names = "--delete", description = "delete the topic and its records")
        private boolean delete;

        @Option(
                names = "--verify-replicas",
                description = "compare the replicas' stored bytes below the high watermark")
        private boolean verifyReplicas;
    }

    @Option(
            names = "--topic",
            paramLabel = "NAME",
            description = "topic name; except with --create, also names and regular expressions, separated by commas")
    private @Nullable String topic;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "partition count; default: the cluster's num.partitions")
    private int partitions;

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "replicas per partition; default: the cluster's default.replication.factor")
    private int replicationFactor;

    @Option(
            names = "--replica-assignment",
            paramLabel = "ID:ID,ID:ID",
            description = "broker ids for each partition, preferred leader first; replaces --partitions and "
                    + "--replication-factor")
    private @Nullable String replicaAssignment;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description = "topic config, for example durability=replicated")
    private Map<String, String> configs = new TreeMap<>();

    @Option(names = "--if-not-exists", description = "with --create: no error when the topic exists")
    private boolean ifNotExists;

    @Option(names = "--if-exists", description = "no error when --topic matches no topic")
    private boolean ifExists;

    @Option(names = "--exclude-internal", description = "with --list and --describe: exclude internal topics")
    private boolean excludeInternal;

    @Option(
            names = "--under-replicated-partitions",
            description = "with --describe: only partitions with out-of-sync replicas")
    private boolean underReplicated;

    @Option(
            names = "--under-min-isr-partitions",
            description = "with --describe: only partitions with fewer in-sync replicas than min.insync.replicas")
    private boolean underMinIsr;

    @Option(names = "--at-min-isr-partitions", description = "with --describe: only partitions with exactly that many")
    private boolean atMinIsr;

    @Option(names = "--unavailable-partitions", description = "with --describe: only partitions without a leader")
    private boolean unavailable;

    @Mixin
    private ReplicationFactorChange factorChange = new ReplicationFactorChange();

    @Override
    public Integer call() throws Exception {
        OptionRules options = new OptionRules(spec)
                .onlyWith(List.of("--create"), "--config", "--if-not-exists")
                .onlyWith(
                        List.of("--create", "--alter"), "--partitions", "--replication-factor", "--replica-assignment")
                .onlyWith(List.of("--list", "--describe", "--alter", "--delete", "--verify-replicas"), "--if-exists")
                .onlyWith(
                        List.of("--describe"),
                        "--under-replicated-partitions",
                        "--under-min-isr-partitions",
                        "--at-min-isr-partitions",
                        "--unavailable-partitions");
        boolean altersWithFactor = action.alter && options.given("--replication-factor");
        boolean changesFactor = altersWithFactor && !options.given("--partitions");
        if (!changesFactor && factorChange.hasOptions()) {
            throw new CommandFailure(
                    "--dry-run and --throttle need --alter --replication-factor, without --partitions");
        } else if (changesFactor && replicaAssignment != null) {
            throw new CommandFailure(
                    "to choose the brokers of existing partitions, use 'flotilla reassign-partitions'");
        } else if (action.alter && options.given("--partitions") && partitions < 1) {
            throw new CommandFailure("--partitions " + partitions + ": must be more than the topic has");
        }
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (changesFactor) {
                return factorChange.run(admin, selected(admin), replicationFactor, out(), err());
            } else if (action.create) {
                return create(admin);
            } else if (action.list) {
                var filter = new TopicFilter(topic == null ? ".*" : topic);
                List<String> names = admin.listTopics().stream()
                        .filter(shown(admin))
                        .filter(filter::matches)
                        .toList();
                output.print(
                        out(),
                        () -> names.stream().collect(() -> new Table("TOPIC"), Table::row, (a, b) -> {}),
                        () -> names);
                return 0;
            }
            if (action.describe) {
                return describe(admin);
            }
            List<String> names = selected(admin);
            if (altersWithFactor && !names.isEmpty()) {
                requireFactor(admin.describeTopics(names).values());
            }
            return applyToEach(admin, names);
        }
    }

    /** Changing the factor as well could remove replicas or copy a topic, for a script that only repeats an option. */
    private void requireFactor(Collection<TopicDescription> topics) throws CommandFailure {
        for (TopicDescription each : topics) {
            if (each.replicationFactor() != replicationFactor) {
                throw new CommandFailure("nothing was changed: topic " + each.name() + " has the replication factor "
                        + each.replicationFactor() + ", and --partitions keeps it. Omit --replication-factor, or first"
                        + " run: flotilla topics " + cluster.asArguments() + " --alter --topic "
                        + ShellWords.quote(topicName()) + " --replication-factor " + replicationFactor);
            }
        }
    }

    /** A topic that fails does not stop the others. */
    private int applyToEach(Admin admin, List<String> names) throws Exception {
        int code = 0;
        for (String name : names) {
            try {
                code = Math.max(code, apply(admin, name));
            } catch (FlotillaException e) {
                if (names.size() == 1) {
                    throw e;
                }
                err().println("topic " + name + ": " + ErrorMessages.describe(e));
                code = 1;
            }
        }
        return code;
    }

    private int apply(Admin admin, String name) throws Exception {
        if (action.verifyReplicas) {
            if (!name.equals(topic)) {
                (output.isJson() ? err() : out()).println("Topic: " + name);
            }
            return new ReplicaVerification(admin, out(), output).verify(name);
        }
        return action.alter ? alter(admin, name) : delete(admin, name);
    }

    /** The topics of --topic. A pattern changes no internal topic. */
    private List<String> selected(Admin admin) throws CommandFailure {
        if (TopicFilter.isName(topicName()) && (action.delete || !ifExists)) {
            return List.of(topicName()); // the broker's error tells a missing topic from a forbidden one
        }
        var filter = new TopicFilter(topicName());
        List<String> named = filter.names();
        Predicate<String> eligible = action.alter || action.delete ? notInternal(admin) : shown(admin);
        List<String> names = admin.listTopics().stream()
                .filter(filter::matches)
                .filter(eligible.or(named::contains))
                .sorted()
                .toList();
        if (!ifExists) {
            if (names.isEmpty()) {
                throw new CommandFailure("no topic matches " + topic + "; --list shows the topics");
            }
            named.stream()
                    .filter(name -> !names.contains(name))
                    .forEach(name -> err().println("warning: no topic matches " + name));
        }
        return names;
    }

    private Predicate<String> shown(Admin admin) {
        return excludeInternal ? notInternal(admin) : name -> true;
    }

    private static Predicate<String> notInternal(Admin admin) {
        int level = admin.describeFeatures().level();
        return name -> !MetadataImage.isInternalTopic(name, level);
    }

    private int create(Admin admin) throws CommandFailure {
        NewTopic wanted = new NewTopic(topicName(), partitions, replicationFactor, configs, assignments());
        TopicResult result = admin.createTopics(List.of(wanted)).get(0);
        if (result.error().isPresent()
                && ifNotExists
                && result.error().get().code() == ErrorCode.TOPIC_ALREADY_EXISTS) {
            out().println("topic " + topicName() + " already exists");
        } else {
            result.orThrow();
            out().println("created topic " + topicName());
            result.topic()
                    .flatMap(created -> MinIsrWarning.of(created.replicationFactor(), created.minInsyncReplicas()))
                    .ifPresent(warning -> err().println("warning: " + warning));
        }
        out().flush();
        return 0;
    }

    /** As in Kafka's tool, the assignment lists all partitions, and the existing ones are left unchanged. */
    private int alter(Admin admin, String name) throws CommandFailure {
        if (partitions < 1) {
            throw new CommandFailure("--alter needs --partitions or --replication-factor; other configs are changed by"
                    + " 'flotilla configs'");
        }
        Map<Integer, List<Integer>> added = assignments();
        if (!added.isEmpty()) {
            TopicDescription now = admin.describeTopics(List.of(name)).get(name);
            int present = now == null ? 0 : now.partitions().size();
            added.keySet().removeIf(number -> number < present);
        }
        admin.createPartitions(List.of(new NewPartitions(name, partitions, added)))
                .forEach(OperationResult::orThrow);
        out().println("topic " + name + " has " + partitions + " partitions; keys may now map to different partitions");
        out().flush();
        return 0;
    }

    private int delete(Admin admin, String name) {
        Optional<String> lostJobs = lostJobs(admin, name);
        TopicResult result = admin.deleteTopics(List.of(name)).get(0);
        if (result.error().isPresent()
                && ifExists
                && result.error().get().code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
            out().println("topic " + name + " does not exist");
        } else {
            result.orThrow();
            out().println("deleted topic " + name);
            lostJobs.ifPresent(warning -> err().println("warning: " + ErrorMessages.escape(warning)
                    + "; flotilla trash --list shows whether they can be restored"));
        }
        out().flush();
        return 0;
    }

    /** Empty if no queue keeps jobs in the topic. Configs that cannot be read do not prevent its deletion. */
    private static Optional<String> lostJobs(Admin admin, String name) {
        try {
            List<String> queues = Queues.retainingGroups(admin.describeConfigs(ConfigResource.topic(name)).stream()
                    .collect(Collectors.toMap(ConfigEntry::key, ConfigEntry::value)));
            return queues.isEmpty()
                    ? Optional.empty()
                    : Optional.of("its records included any unfinished jobs of " + String.join(", ", queues));
        } catch (FlotillaException e) {
            return Optional.of("could not tell whether its records included unfinished jobs of a queue, because its"
                    + " configs could not be read (" + e.error().code() + ")");
        }
    }

    private void warnOfRestore(Topic restored) {
        boolean fromTrash = restored.getRestoredFrom().getCheckpoint().startsWith(TrashRules.SOURCE_PREFIX);
        err().println("Topic " + restored.getName() + " is incomplete and read-only: wait for 'flotilla "
                + (fromTrash ? "trash --restore" : "backup restore-topic")
                + "', repeat that command if it was interrupted, or delete the topic to cancel it.");
    }

    private int describe(Admin admin) throws JsonProcessingException, CommandFailure {
        Predicate<String> shown = shown(admin);
        List<String> names = topic == null ? List.of() : selected(admin);
        if (topic != null && names.isEmpty()) {
            output.print(out(), () -> table(List.of()), List::of);
            return 0;
        }
        Collection<TopicDescription> topics = (topic == null ? admin.describeTopics() : admin.describeTopics(names))
                .values().stream().filter(each -> shown.test(each.name())).toList();
        admin.restores().incomplete(names).forEach(this::warnOfRestore);
        if (underReplicated || unavailable || underMinIsr || atMinIsr) {
            List<Row> rows = rows(topics);
            if (underMinIsr || atMinIsr) {
                Map<String, Integer> minIsrs = new TreeMap<>();
                rows.removeIf(row -> !matchesMinIsr(
                        row.partition(), minIsrs.computeIfAbsent(row.topic().name(), name -> minIsr(admin, name))));
            }
            if (!rows.isEmpty()) {
                output.print(
                        out(),
                        () -> table(rows),
                        () -> rows.stream().map(Row::json).toList());
            }
            return 0;
        }
        output.print(
                out(),
                () -> table(rows(topics)),
                () -> topics.stream().map(TopicsCommand::json).toList());
        return 0;
    }

    private static int minIsr(Admin admin, String topic) {
        return admin.describeConfigs(new ConfigResource(ConfigResource.Type.TOPIC, topic)).stream()
                .filter(entry -> entry.key().equals("min.insync.replicas"))
                .mapToInt(entry -> Integer.parseInt(entry.value()))
                .findFirst()
                .orElseThrow();
    }

    /** The replica count caps min.insync.replicas. */
    private boolean matchesMinIsr(PartitionDescription partition, int minIsr) {
        int spare =
                partition.isr().size() - Math.min(minIsr, partition.replicas().size());
        return (underMinIsr && spare < 0) || (atMinIsr && spare == 0);
    }

    private record Row(TopicDescription topic, PartitionDescription partition) {
        Map<String, Object> json() {
            Map<String, Object> json = TopicsCommand.json(partition);
            json.put("topic", topic.name());
            return json;
        }
    }

    private List<Row> rows(Collection<TopicDescription> topics) {
        List<Row> rows = new ArrayList<>();
        for (TopicDescription each : topics) {
            for (PartitionDescription partition : each.partitions()) {
                boolean lacks = partition.isr().size() < partition.replicas().size();
                if ((!underReplicated || lacks) && (!unavailable || partition.leader() < 0)) {
                    rows.add(new Row(each, partition));
                }
            }
        }
        return rows;
    }

    private static Table table(List<Row> rows) {
        Table table = new Table("Topic", "Partition", "Leader", "LeaderEpoch", "Replicas", "Isr", "Elr", "Configs");
        for (Row row : rows) {
            PartitionDescription partition = row.partition();
            table.row(
                    row.topic().name(),
                    partition.partition(),
                    partition.leader() < 0 ? "none" : partition.leader(),
                    partition.leaderEpoch(),
                    numbers(partition.replicas()),
                    numbers(partition.isr()),
                    partition.elr().isEmpty() ? "-" : numbers(partition.elr()),
                    partition.partition() == 0 ? configs(row.topic()) : "");
        }
        return table;
    }

    private static String configs(TopicDescription topic) {
        List<String> texts = new ArrayList<>();
        new TreeMap<>(topic.configs()).forEach((key, value) -> texts.add(key + "=" + value));
        return String.join(",", texts);
    }

    private static String numbers(List<Integer> ids) {
        return String.join(",", ids.stream().map(String::valueOf).toList());
    }

    private static Map<String, Object> json(TopicDescription topic) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("topic", topic.name());
        json.put("id", topic.id().toString());
        json.put("partitionCount", topic.partitions().size());
        json.put("replicationFactor", topic.replicationFactor());
        json.put("configs", topic.configs());
        json.put(
                "partitions",
                topic.partitions().stream().map(TopicsCommand::json).toList());
        return json;
    }

    private static Map<String, Object> json(PartitionDescription partition) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("partition", partition.partition());
        json.put("leader", partition.leader());
        json.put("leaderEpoch", partition.leaderEpoch());
        json.put("replicas", partition.replicas());
        json.put("isr", partition.isr());
        json.put("elr", partition.elr());
        return json;
    }

    private Map<Integer, List<Integer>> assignments() throws CommandFailure {
        Map<Integer, List<Integer>> assignments = new TreeMap<>();
        if (replicaAssignment == null) {
            return assignments;
        }
        try {
            for (String replicas : replicaAssignment.split(",", -1)) {
                List<Integer> ids = new ArrayList<>();
                for (String id : replicas.split(":", -1)) {
                    ids.add(Integer.parseInt(id.trim()));
                }
                assignments.put(assignments.size(), ids);
            }
        } catch (NumberFormatException e) {
            throw new CommandFailure("--replica-assignment " + replicaAssignment
                    + ": must be broker ids, for example 1:2:3,2:3:1 for two partitions");
        }
        return assignments;
    }

    private String topicName() throws CommandFailure {
        if (topic == null) {
            throw new CommandFailure("--topic is missing");
        }
        return topic;
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
