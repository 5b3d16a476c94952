package io.flotilla.cli;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine;

/** Accepts the option names of Kafka's older tools, without listing them in the help. */
final class OlderOptions {
    private static final Map<String, String> CURRENT_NAMES = Map.of(
            "--broker-list", "--bootstrap-server",
            "--producer.config", "--command-config",
            "--consumer.config", "--command-config");

    /** Other tools have a --broker-list that takes broker ids. */
    private static final List<String> TOOLS = List.of(
            "console-producer",
            "console-consumer",
            "producer-perf-test",
            "consumer-perf-test",
            "verifiable-producer",
            "verifiable-consumer",
            "get-offsets");

    private OlderOptions() {}

    static void addTo(CommandLine root) {
        for (String tool : TOOLS) {
            Objects.requireNonNull(root.getSubcommands().get(tool))
                    .getCommandSpec()
                    .preprocessor((arguments, command, option, info) -> {
                        arguments.replaceAll(OlderOptions::renamed);
                        return false;
                    });
        }
    }

    private static String renamed(String argument) {
        String name = argument.split("=", 2)[0];
        return CURRENT_NAMES.getOrDefault(name, name) + argument.substring(name.length());
    }
}
