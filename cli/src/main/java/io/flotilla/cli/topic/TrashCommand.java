package io.flotilla.cli.topic;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.server.backup.topic.TrashRestorer;
import io.flotilla.server.retention.TrashContents;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Stack;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Lists, restores and purges what brokers keep after a deletion; see docs/operate/trash.md. */
@Command(
        name = "trash",
        description = "List, restore or purge the records that a deletion or a tightened setting has removed.",
        mixinStandardHelpOptions = true)
public final class TrashCommand implements Callable<Integer> {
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
        @Option(names = "--list", description = "print what the trash has, by topic and cause")
        private boolean list;

        @Option(
                names = "--restore",
                paramLabel = "TOPIC",
                parameterConsumer = NameConsumer.class,
                description = "copy its removed records to a new topic")
        private @Nullable String restore;

        @Option(names = "--purge", description = "delete the trash's records for good")
        private boolean purge;
    }

    @Option(
            names = "--as",
            paramLabel = "NAME",
            parameterConsumer = NameConsumer.class,
            description = "with --restore: the new topic; default: the same name")
    private @Nullable String as;

    @Option(names = "--topic-id", paramLabel = "ID", description = "with --restore: one of several topics of that name")
    private @Nullable String topicId;

    @Option(
            names = "--cause",
            paramLabel = "CAUSE",
            split = ",",
            converter = CauseConverter.class,
            description = "with --restore: undo only these causes, as --list prints them; default: all")
    private Set<TrashCause> causes = new TreeSet<>();

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            parameterConsumer = NameConsumer.class,
            description = "with --list or --purge: only this topic")
    private @Nullable String topic;

    /** A {@link TrashContents.Removal} as it is printed. */
    record Row(
            String topic,
            String topicId,
            String cause,
            String removed,
            String expires,
            long offsets,
            long evictedOffsets,
            long bytes,
            List<Integer> brokers) {}

    /** Takes a topic's name. picocli would read one such as {@code -hot} as the option {@code -h}. */
    static final class NameConsumer implements IParameterConsumer {
        @Override
        public void consumeParameters(Stack<String> args, ArgSpec option, CommandSpec command) {
            String name = ((OptionSpec) option).longestName();
            if (args.isEmpty() || command.optionsMap().containsKey(args.peek().split("=", 2)[0])) {
                throw new ParameterException(command.commandLine(), name + " needs the name of a topic");
            } else if (option.getValue() != null) {
                throw new ParameterException(command.commandLine(), name + " takes one topic; give it once");
            }
            option.setValue(args.pop());
        }
    }

    static final class CauseConverter implements ITypeConverter<TrashCause> {
        @Override
        public TrashCause convert(String name) {
            List<TrashCause> all = Stream.of(TrashCause.values())
                    .filter(cause -> cause != TrashCause.UNRECOGNIZED && cause != TrashCause.TRASH_CAUSE_UNSPECIFIED)
                    .toList();
            return all.stream()
                    .filter(cause -> TrashContents.nameOf(cause).equals(name))
                    .findFirst()
                    .orElseThrow(() -> new TypeConversionException("'" + name + "' is not one of "
                            + all.stream().map(TrashContents::nameOf).toList()));
        }
    }

    @Override
    public Integer call() throws Exception {
        String restore = action.restore;
        if (restore == null ? as != null || topicId != null || !causes.isEmpty() : topic != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--as, --cause and --topic-id go with --restore, and --topic with --list or --purge");
        } else if (output.isJson() && !action.list) {
            throw new ParameterException(spec.commandLine(), "--output json goes with --list");
        }
        Optional<String> invalid = Optional.ofNullable(topic).flatMap(TopicName::validate);
        if (invalid.isPresent()) {
            throw new ParameterException(spec.commandLine(), "--topic: " + invalid.get());
        }
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (restore != null) {
                restore(admin, restore);
            } else if (action.purge) {
                purge(admin);
            } else {
                list(admin);
            }
        }
        return 0;
    }

    private void restore(Admin admin, String name) throws IOException, InterruptedException, CommandFailure {
        String target = as == null ? name : as;
        List<String> omissions = new TrashRestorer(admin, new SystemClock(), this::say)
                .run(name, Optional.ofNullable(topicId), causes, target);
        omissions.forEach(line -> say("Not restored: " + line));
        if (target.equals(name)) {
            say("Groups have no offsets for it, unless they are subscribed to it now. With their default"
                    + " auto.offset.reset=latest, Kafka's consumers will therefore skip the restored records. To have a"
                    + " group read them all, also those that it had processed, stop its consumers and run:");
            say("  flotilla consumer-groups " + cluster.asArguments() + " --reset-offsets --group GROUP --topic=" + name
                    + " --to-earliest --execute");
        }
        if (!omissions.isEmpty()) {
            throw new CommandFailure("topic '" + target + "' may lack records; see the lines above. If a broker was"
                    + " down, restore again under another name once it is back");
        }
    }

    private void purge(Admin admin) throws CommandFailure {
        TrashAdmin.Purged purged = admin.trash().purge(topic == null ? "" : topic);
        say("Purged " + purged.entries() + " entries" + (topic == null ? "" : " of topic " + topic) + ".");
        say("A topic that still exists keeps the bytes of deleted records until their whole segment is deleted.");
        requireAll(
                purged.failures(),
                "may still have records in their trash; repeat this command once they are back and in sync");
    }

    private void list(Admin admin) throws IOException, CommandFailure {
        TrashAdmin.Listing listing = admin.trash().list(topic == null ? "" : topic);
        List<Row> rows =
                TrashContents.removals(listing).stream().map(TrashCommand::row).toList();
        output.print(spec.commandLine().getOut(), () -> table(rows), () -> rows);
        requireAll(listing.failures(), "may have more in their trash");
    }

    private static void requireAll(Map<Integer, String> failures, String consequence) throws CommandFailure {
        if (!failures.isEmpty()) {
            throw new CommandFailure("brokers " + failures.keySet() + " " + consequence + ": "
                    + failures.entrySet().stream()
                            .map(failure -> "broker " + failure.getKey() + ": " + failure.getValue())
                            .collect(Collectors.joining("; ")));
        }
    }

    private static Row row(TrashContents.Removal removal) {
        return new Row(
                removal.topic(),
                removal.topicId(),
                removal.cause(),
                time(removal.first().getRemovedMs()),
                time(removal.first().getExpiresMs()),
                removal.offsets(),
                removal.evictedOffsets(),
                removal.bytes(),
                removal.brokers());
    }

    private static String time(long ms) {
        return Instant.ofEpochMilli(ms).truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static Table table(List<Row> rows) {
        var table =
                new Table("Topic", "TopicId", "Cause", "Removed", "Expires", "Offsets", "Evicted", "Bytes", "Brokers");
        rows.forEach(row -> table.row(
                row.topic(),
                row.topicId(),
                row.cause(),
                row.removed(),
                row.expires(),
                row.offsets(),
                row.evictedOffsets(),
                row.bytes(),
                row.brokers().stream().map(String::valueOf).collect(Collectors.joining(","))));
        return table;
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
