package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.KafkaVariables;
import io.flotilla.server.config.StorageBootstrap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options of {@code storage format} that a container also takes from STORAGE_FORMAT_ARGS. */
final class FormatOptions {
    private static final Pattern LONG_OPTION = Pattern.compile("(?<!\\S)--[a-z-]+(?![^\\s=])");

    @Option(
            names = {"-g", "--ignore-formatted"},
            description = "succeed if the directory already has this cluster id")
    boolean ignoreFormatted;

    @Option(
            names = {"-S", "--add-scram"},
            paramLabel = "CREDENTIAL",
            description = "a user of the new cluster: " + ScramArgument.EXAMPLE)
    private List<String> scram = new ArrayList<>();

    @ArgGroup
    private @Nullable InitialQuorum given;

    /** Without any of these options, the config file determines the initial quorum. */
    static final class InitialQuorum {
        @Option(
                names = {"-s", "--standalone"},
                description = "this controller is the only initial voter")
        private boolean standalone;

        @Option(
                names = {"-I", "--initial-controllers"},
                paramLabel = "ID@HOST:PORT,...",
                description = "the initial voters' controller listeners; Kafka's directory ids are ignored")
        private String controllers = "";

        @Option(
                names = {"-N", "--no-initial-controllers"},
                description = "this node joins an existing quorum")
        private boolean none;
    }

    StorageBootstrap.Format format() throws CommandFailure {
        InitialQuorum quorum = given == null ? new InitialQuorum() : given;
        return new StorageBootstrap.Format(
                Optional.of(quorum.standalone).filter(value -> value || quorum.none),
                quorum.controllers,
                ScramArgument.parse(scram));
    }

    /** Splits the variable's value at white space, as Kafka's image does. */
    static StorageBootstrap.Format parse(String arguments) throws ConfigException {
        if (arguments.isBlank()) {
            return StorageBootstrap.Format.NONE;
        }
        var options = new FormatOptions();
        CommandLine parser = new CommandLine(options).setExpandAtFiles(false);
        try {
            parser.parseArgs(arguments.strip().split("\\s+", -1));
            return options.format();
        } catch (ParameterException e) {
            // The parser's message may quote a password.
            String unknown = LONG_OPTION
                    .matcher(arguments)
                    .results()
                    .map(MatchResult::group)
                    .filter(name -> parser.getCommandSpec().findOption(name) == null)
                    .map(name -> name + " is not supported; ")
                    .collect(Collectors.joining());
            throw problem(unknown + "it takes --add-scram CREDENTIAL, --ignore-formatted, and at most one of"
                    + " --standalone, --no-initial-controllers and --initial-controllers ID@HOST:PORT,...");
        } catch (CommandFailure e) {
            throw problem(String.valueOf(e.getMessage()));
        }
    }

    private static ConfigException problem(String text) {
        return new ConfigException(KafkaVariables.FORMAT_ARGS, List.of(text), List.of());
    }
}
