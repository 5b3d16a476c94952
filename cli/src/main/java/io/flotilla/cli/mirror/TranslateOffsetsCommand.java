package io.flotilla.cli.mirror;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.cli.common.ToolProperties;
import io.flotilla.cli.common.TopicFilter;
import io.flotilla.mirror.translate.OffsetTranslation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Moves stopped groups to the copy that MirrorMaker has made in Kafka. */
@Command(
        name = "translate-offsets",
        description = {
            "Commit the positions of stopped groups in a cluster to which MirrorMaker has copied their topics.",
            "Compares the records, and exits with 1 unless every position is exact: see docs/start/back-to-kafka.md."
                    + " Patterns are regular expressions that match whole names."
        },
        mixinStandardHelpOptions = true)
public final class TranslateOffsetsCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(
            names = "--bootstrap-server",
            required = true,
            paramLabel = "HOST:PORT,...",
            description = "brokers of the source, which the groups leave")
    private String source = "";

    @Option(names = "--command-config", paramLabel = "FILE", description = "Kafka client properties for the source")
    private @Nullable Path sourceConfig;

    @Option(
            names = "--target-bootstrap-server",
            required = true,
            paramLabel = "HOST:PORT,...",
            description = "brokers of the target, which has the copy")
    private String target = "";

    @Option(
            names = "--target-command-config",
            paramLabel = "FILE",
            description = "Kafka client properties for the target")
    private @Nullable Path targetConfig;

    @Option(names = "--topics", paramLabel = "PATTERN,...", description = "the copied topics; default: all")
    private String topics = ".*";

    @Option(
            names = "--exclude-topics",
            paramLabel = "PATTERN,...",
            description = "the topics to leave out, besides MirrorMaker's own")
    private String excludedTopics = "";

    @Option(names = "--groups", paramLabel = "PATTERN,...", description = "the groups to move; default: all")
    private @Nullable String groups;

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws IOException, CommandFailure {
        Predicate<String> excluded = matcher("mm2.*\\.internal," + excludedTopics);
        OffsetTranslation.Report report = OffsetTranslation.run(
                config(source, sourceConfig),
                config(target, targetConfig),
                matcher(topics).and(excluded.negate()),
                groups == null ? null : matcher(groups));
        Table table = new Table("GROUP", "TOPIC", "PARTITION", "SOURCE-OFFSET", "TARGET-OFFSET");
        for (var row : report.offsets()) {
            table.row(row.group(), row.topic(), row.partition(), row.sourceOffset(), row.targetOffset());
        }
        output.print(spec.commandLine().getOut(), () -> table, () -> report);
        if (!report.problems().isEmpty()) {
            throw new CommandFailure("resolve the following, and repeat the command before you move the clients:\n  "
                    + String.join("\n  ", report.problems()));
        }
        return 0;
    }

    private Map<String, String> config(String servers, @Nullable Path file) throws IOException {
        return ToolProperties.merge(
                file, Map.of("bootstrap.servers", servers), spec.commandLine().getErr());
    }

    /** TopicFilter drops spaces, which a group id may contain. */
    private static Predicate<String> matcher(String list) throws CommandFailure {
        return new TopicFilter(list.strip().replaceAll(" *, *", ",").replace(" ", "\\x20"))::matches;
    }
}
