package io.flotilla.cli.group;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.PartitionChoice;
import io.flotilla.client.Admin;
import io.flotilla.client.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/** The options of --reset-offsets: the new offsets, the partitions, and whether to execute. */
final class ResetOptions {
    @ArgGroup
    private @Nullable Scenario scenario;

    static final class Scenario {
        @Option(names = "--to-earliest", description = "with --reset-offsets: reset to the earliest offset")
        boolean toEarliest;

        @Option(names = "--to-latest", description = "reset to the latest offset")
        boolean toLatest;

        @Option(names = "--to-current", description = "reset to the current offset")
        boolean toCurrent;

        @Option(names = "--to-offset", paramLabel = "OFFSET", description = "reset to this offset")
        @Nullable
        Long toOffset;

        @Option(names = "--shift-by", paramLabel = "N", description = "shift the offset by N, which may be negative")
        @Nullable
        Long shiftBy;

        @Option(
                names = "--to-datetime",
                paramLabel = "YYYY-MM-DDThh:mm:ss.sss",
                description =
                        "reset to the first record at or after this time; UTC unless a zone such as +02:00 follows")
        @Nullable
        String toDatetime;

        @Option(
                names = "--by-duration",
                paramLabel = "PnDTnHnMnS",
                description = "reset to the first record at or after now minus this duration")
        @Nullable
        Duration byDuration;

        @Option(
                names = "--from-file",
                paramLabel = "FILE",
                description = "reset to the offsets in a file written by --export")
        @Nullable
        Path fromFile;
    }

    @Option(names = "--all-topics", description = "with --reset-offsets: all topics for which the group has offsets")
    private boolean allTopics;

    @Option(
            names = "--topic",
            paramLabel = "TOPIC[:P,P...]",
            description = "topic, optionally with partitions; repeatable")
    private List<String> topics = List.of();

    @Option(names = "--dry-run", description = "print what would change, without changing it; the default")
    private boolean dryRun;

    @Option(names = "--execute", description = "make the change, instead of only printing it")
    private boolean execute;

    @Option(names = "--export", description = "with --reset-offsets: print the offsets as CSV for --from-file")
    private boolean export;

    boolean execute() {
        return execute;
    }

    boolean export() {
        return export;
    }

    /** The selected kind of reset. Call it only if {@link #defect} is empty. */
    Scenario scenario() {
        if (scenario == null) {
            throw new IllegalStateException("no scenario was given");
        }
        return scenario;
    }

    /** Returns a usage error if the options conflict or are incomplete. */
    Optional<String> defect(boolean resetting, boolean deletingOffsets) {
        boolean chosen = allTopics || !topics.isEmpty();
        boolean fromFile = scenario != null && scenario.fromFile != null;
        return Stream.of(
                        new Rule(
                                !resetting || scenario != null,
                                "--reset-offsets needs one of --to-earliest, --to-latest, --to-current, --to-offset,"
                                        + " --shift-by, --to-datetime, --by-duration, --from-file"),
                        new Rule(
                                resetting || (scenario == null && !dryRun && !execute && !export),
                                "--to-..., --shift-by, --by-duration, --from-file, --dry-run, --execute and --export"
                                        + " require --reset-offsets"),
                        new Rule(
                                resetting || deletingOffsets || !chosen,
                                "--topic and --all-topics require --reset-offsets or --delete-offsets"),
                        new Rule(!dryRun || !execute, "--dry-run and --execute are mutually exclusive"),
                        new Rule(!allTopics || topics.isEmpty(), "--all-topics and --topic are mutually exclusive"),
                        new Rule(
                                !((resetting && !fromFile) || deletingOffsets) || chosen,
                                "specify --topic TOPIC, --topic TOPIC:0,1 or --all-topics"),
                        new Rule(
                                !fromFile || !chosen,
                                "--from-file already lists the partitions; omit --topic and --all-topics"))
                .filter(rule -> !rule.holds())
                .map(Rule::otherwise)
                .findFirst();
    }

    /** As {@link #defect}, for a redrive, whose topics are dead-letter topics. */
    Optional<String> redriveDefect() {
        return scenario == null && !allTopics && !export && !(dryRun && execute)
                ? Optional.empty()
                : Optional.of(
                        "--redrive accepts either --dry-run or --execute, and no other option of --reset-offsets");
    }

    List<String> topics() {
        return topics;
    }

    private record Rule(boolean holds, String otherwise) {}

    /**
     * Returns the selected partitions.
     *
     * @param committed the partitions for which the group has committed offsets
     */
    Collection<TopicPartition> partitions(Admin admin, Collection<TopicPartition> committed) throws CommandFailure {
        if (allTopics) {
            return committed;
        }
        Collection<TopicPartition> chosen = new TreeSet<>();
        for (String topic : topics) {
            chosen.addAll(PartitionChoice.parse(topic).partitions(admin));
        }
        return chosen;
    }
}
