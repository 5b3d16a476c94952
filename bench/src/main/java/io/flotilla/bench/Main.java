package io.flotilla.bench;

import io.flotilla.bench.drive.DriveCommand;
import io.flotilla.bench.failover.ConsumerFailoverCommand;
import io.flotilla.bench.failover.SilentFailoverCommand;
import io.flotilla.bench.queue.QueueLatencyCommand;
import io.flotilla.bench.queue.QueuesCommand;
import io.flotilla.bench.report.ReportCommand;
import io.flotilla.bench.scale.ScaleCommand;
import io.flotilla.bench.scenario.BacklogCommand;
import io.flotilla.bench.scenario.DistanceCommand;
import io.flotilla.bench.scenario.KvBenchCommand;
import io.flotilla.bench.scenario.MirrorCommand;
import io.flotilla.bench.scenario.RemoteCommand;
import io.flotilla.bench.suite.ListCommand;
import io.flotilla.bench.suite.RunCommand;
import io.flotilla.bench.suite.TableCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The bench command, which scripts/bench.sh runs. */
@Command(
        name = "bench",
        description = "Run the same work on Flotilla and on Apache Kafka in turn, on this host, and compare.",
        subcommands = {
            ListCommand.class,
            RunCommand.class,
            TableCommand.class,
            SilentFailoverCommand.class,
            ConsumerFailoverCommand.class,
            ScaleCommand.class,
            DistanceCommand.class,
            BacklogCommand.class,
            MirrorCommand.class,
            RemoteCommand.class,
            QueuesCommand.class,
            QueueLatencyCommand.class,
            KvBenchCommand.class,
            ReportCommand.class,
            DriveCommand.class,
            CommandLine.HelpCommand.class
        },
        mixinStandardHelpOptions = true)
public final class Main {
    private Main() {}

    /** Exits with 0 if every round was measured, 1 if one failed, and 2 on a usage error. */
    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        CommandLine commandLine = new CommandLine(new Main()) {
            /** Picocli bypasses the exception handlers when it cannot read an argument file. */
            @Override
            public ParseResult parseArgs(String... args) {
                try {
                    return super.parseArgs(args);
                } catch (InitializationException e) {
                    if (e.getCause() instanceof IOException cause) {
                        throw new ParameterException(
                                this, e.getMessage() + ": " + cause.getMessage() + "; write @@ for a literal @", e);
                    }
                    throw e;
                }
            }
        };
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8));
        // Picocli's own handler appends the whole help, which scrolls the message off the screen.
        commandLine.setParameterExceptionHandler((failure, args) -> {
            CommandLine command = failure.getCommandLine();
            command.getErr().println(failure.getMessage() + choices(failure));
            UnmatchedArgumentException.printSuggestions(failure, command.getErr());
            if (command.getCommandSpec().findOption("--help") != null) {
                command.getErr().println("See '" + command.getCommandSpec().qualifiedName() + " --help'.");
            }
            return command.getCommandSpec().exitCodeOnInvalidInput();
        });
        commandLine.setExecutionExceptionHandler((failure, command, parsed) -> {
            command.getErr().println("bench " + command.getCommandName() + ": " + failure);
            return 1;
        });
        return commandLine;
    }

    /** Picocli does not name the choices of a positional parameter that takes any number of values. */
    private static String choices(ParameterException failure) {
        if (!(failure instanceof UnmatchedArgumentException unmatched) || unmatched.isUnknownOption()) {
            return "";
        }
        return failure.getCommandLine().getCommandSpec().positionalParameters().stream()
                .filter(parameter -> parameter.completionCandidates() != null)
                .map(parameter -> "; expected one of " + String.join(", ", parameter.completionCandidates()))
                .findFirst()
                .orElse("");
    }
}
