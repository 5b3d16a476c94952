package io.flotilla.cli;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints the failures of a command as messages for users; FLOTILLA_LOG_LEVEL=DEBUG adds the stack trace. */
public final class CommandErrors {
    /** What picocli appends when a type converter throws. */
    private static final Pattern CONVERTER_EXCEPTION = Pattern.compile(" \\((\\w+\\.)+\\w+Exception: (.*)\\)$");

    private CommandErrors() {}

    /** Creates a command line with the error handlers installed on the command and its subcommands. */
    public static CommandLine newCommandLine(Object command) {
        CommandLine root = new CommandLine(command) {
            /** Picocli bypasses the exception handlers when it cannot read an argument file. */
            @Override
            public ParseResult parseArgs(String... args) {
                setExpandAtFiles(args.length == 0 || !args[0].equals("kv")); // its values and commands are literal
                try {
                    return super.parseArgs(args);
                } catch (InitializationException e) {
                    if (e.getCause() instanceof IOException cause) {
                        throw new ParameterException(
                                this,
                                e.getMessage() + ": " + ErrorMessages.describe(cause) + "; write @@ for a literal @",
                                e);
                    }
                    throw e;
                }
            }
        };
        install(root);
        return root;
    }

    /** Picocli's messages quote arguments, including those of an argument file. */
    private static boolean mayHoldScramPassword(String[] args) {
        return List.of(args).contains("format")
                && Stream.of(args).anyMatch(arg -> arg.matches("(?s)@.*|.*(SCRAM-|password=).*"));
    }

    private static void install(CommandLine root) {
        IParameterExceptionHandler usage = root.getParameterExceptionHandler();
        root.setParameterExceptionHandler((failure, args) -> {
            // Explains --zookeeper instead of reporting "Missing required option: --bootstrap-server".
            if (failure instanceof MissingParameterException
                    && Stream.of(args).anyMatch(arg -> arg.split("=", 2)[0].equals(ClusterOptions.ZOOKEEPER))) {
                return usage.handleParseException(
                        new ParameterException(failure.getCommandLine(), ClusterOptions.NO_ZOOKEEPER), args);
            }
            if (mayHoldScramPassword(args)) {
                String message = failure instanceof UnmatchedArgumentException
                        ? "Unknown argument, not shown because it may hold a password; check the spelling, and give"
                                + " each credential its own --add-scram, in single quotes"
                        : String.valueOf(failure.getMessage()).replaceFirst("(?s)password=.*", "password=[hidden]");
                return usage.handleParseException(new ParameterException(failure.getCommandLine(), message), args);
            }
            Matcher converter = CONVERTER_EXCEPTION.matcher(String.valueOf(failure.getMessage()));
            return usage.handleParseException(
                    converter.find()
                            ? new ParameterException(failure.getCommandLine(), converter.replaceFirst(": $2"))
                            : failure,
                    args);
        });
        root.setExecutionExceptionHandler((failure, command, parsed) -> {
            command.getOut().flush();
            command.getErr()
                    .println(root.getCommandName() + " " + command.getCommandName() + ": "
                            + ErrorMessages.describe(failure));
            if ("DEBUG".equalsIgnoreCase(System.getenv("FLOTILLA_LOG_LEVEL"))) {
                failure.printStackTrace(command.getErr());
            }
            return 1;
        });
    }
}
