package io.flotilla.cli;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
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
        root.setParameterExceptionHandler(CommandErrors::printUsageError);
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

    /** Picocli's own handler appends the whole help, which scrolls the message off the screen. */
    private static int printUsageError(ParameterException failure, String[] args) {
        CommandLine command = failure.getCommandLine();
        PrintWriter err = command.getErr();
        if (args.length == 0) {
            command.usage(err, command.getColorScheme());
        } else {
            err.println(command.getColorScheme().errorText(describe(failure, args)));
            UnmatchedArgumentException.printSuggestions(failure, err);
            err.println("See '" + command.getCommandSpec().qualifiedName() + " --help'.");
        }
        return command.getCommandSpec().exitCodeOnInvalidInput();
    }

    private static String describe(ParameterException failure, String[] args) {
        // Explains --zookeeper instead of reporting "Missing required option: --bootstrap-server".
        if (failure instanceof MissingParameterException
                && Stream.of(args).anyMatch(arg -> arg.split("=", 2)[0].equals(ClusterOptions.ZOOKEEPER))) {
            return ClusterOptions.NO_ZOOKEEPER;
        }
        String message = String.valueOf(failure.getMessage());
        if (message.equals("Missing required subcommand")) {
            return message + ": one of "
                    + String.join(
                            ", ", failure.getCommandLine().getSubcommands().keySet());
        }
        if (mayHoldScramPassword(args)) {
            return failure instanceof UnmatchedArgumentException
                    ? "Unknown argument, not shown because it may hold a password; check the spelling, and give"
                            + " each credential its own --add-scram, in single quotes"
                    : message.replaceFirst("(?s)password=.*", "password=[hidden]");
        }
        return CONVERTER_EXCEPTION.matcher(message).replaceFirst(": $2");
    }
}
