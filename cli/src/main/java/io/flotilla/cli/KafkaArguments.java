package io.flotilla.cli;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * Rewrites the arguments of Kafka's tools, current and older, to Flotilla's, without listing them in the help. Options
 * may come before a subcommand, as in Kafka.
 */
final class KafkaArguments {
    /** Only for clients: other tools have a --broker-list that takes broker ids. */
    private static final String CLIENTS = "console-.*|.*-perf-test|verifiable-.*|get-offsets";

    private static final String ANY = ".*";

    /** Replaces a word by {@code text}, which may be several words or none. */
    private static final List<Rule> REPLACED = List.of(
            new Rule(CLIENTS, "--broker-list", "--bootstrap-server"),
            new Rule(CLIENTS, "--(producer|consumer)\\.config", "--command-config"),
            new Rule("console-consumer", "--whitelist", "--include"),
            new Rule("leader-election", "--admin\\.config", "--command-config"),
            new Rule("reassign-partitions", "--additional", ""),
            new Rule("features", "describe", "--describe"),
            new Rule("features", "upgrade", "--upgrade"),
            new Rule("cluster", "list-endpoints", "describe"),
            new Rule("cluster", "--include-fenced-brokers", ""),
            new Rule("cluster", "-b", "--bootstrap-server"),
            new Rule("cluster", "-c|--config", "--command-config"),
            new Rule("metadata-quorum", "-i", "--controller-id"),
            new Rule("metadata-quorum", "--human-readable", ""),
            new Rule("configs", "--(topic|broker|group|user|client)", "--entity-type $1s --entity-name"),
            new Rule("configs", "--(broker|user|client)-defaults", "--entity-type $1s --entity-default"),
            new Rule("configs", "--ip", "--entity-type ips --entity-name"),
            new Rule("configs", "--ip-defaults", "--entity-type ips --entity-default"));

    /** Rejects a word, with {@code text} as the remedy. */
    private static final List<Rule> REJECTED = List.of(
            new Rule(ANY, "--bootstrap-controller", "use --bootstrap-server with a broker's address"),
            new Rule("features", "downgrade|disable", "the feature level cannot be lowered"),
            new Rule(
                    "features",
                    "--release-version|--metadata|--feature",
                    "Flotilla has its own feature levels; leave it out to get the highest, or use --level"),
            new Rule(
                    "features|storage",
                    "version-mapping|feature-dependencies",
                    "Flotilla has one feature level; see docs/operate/upgrading.md"),
            new Rule("storage", "--release-version|--feature", "a new cluster starts at the highest feature level"),
            new Rule("storage", "info", "'flotilla config check FILE' prints the node id and the cluster id"));

    /** {@code tools} and {@code word} are regular expressions. */
    private record Rule(String tools, String word, String text) {}

    private KafkaArguments() {}

    static void addTo(CommandLine root) {
        root.getSubcommands().forEach((name, tool) -> {
            if (!name.equals("kv")) { // its values and commands are literal
                tool.getCommandSpec().preprocessor((stack, command, option, info) -> {
                    Collections.reverse(stack); // the next argument is on top
                    List<String> words = rewrite(command, List.copyOf(stack));
                    stack.clear();
                    stack.addAll(words);
                    Collections.reverse(stack);
                    return false;
                });
            }
        });
    }

    private static List<String> rewrite(CommandSpec tool, List<String> arguments) {
        List<String> words = new ArrayList<>();
        Map<String, CommandLine> subcommands = tool.subcommands();
        boolean hasSubcommand = false;
        for (String argument : arguments) {
            if (!words.isEmpty() && takesValue(tool, words.get(words.size() - 1))) {
                words.add(argument);
                continue;
            }
            for (String word : replace(tool, argument)) {
                boolean isSubcommand = !hasSubcommand && subcommands.containsKey(word);
                words.add(isSubcommand ? 0 : words.size(), word);
                hasSubcommand |= isSubcommand;
            }
        }
        return words;
    }

    private static List<String> replace(CommandSpec tool, String argument) {
        String name = argument.split("=", 2)[0];
        Optional<Rule> rejected = find(REJECTED, tool, name);
        if (rejected.isPresent()) {
            throw new ParameterException(
                    tool.commandLine(),
                    name + " is not supported: " + rejected.get().text());
        }
        Optional<Rule> rule = find(REPLACED, tool, name);
        if (rule.isEmpty()) {
            return List.of(argument);
        }
        String text =
                name.replaceFirst("^(?:" + rule.get().word() + ")$", rule.get().text());
        List<String> words = new ArrayList<>(text.isEmpty() ? List.of() : List.of(text.split(" ")));
        if (!words.isEmpty()) {
            words.add(words.remove(words.size() - 1) + argument.substring(name.length()));
        }
        return words;
    }

    private static Optional<Rule> find(List<Rule> rules, CommandSpec tool, String word) {
        return rules.stream()
                .filter(rule -> tool.name().matches(rule.tools()) && word.matches(rule.word()))
                .findFirst();
    }

    /** Whether the word is an option, of the tool or of a subcommand, whose value is the next argument. */
    private static boolean takesValue(CommandSpec tool, String word) {
        return Stream.concat(
                        Stream.of(tool), tool.subcommands().values().stream().map(CommandLine::getCommandSpec))
                .map(command -> command.optionsMap().get(word))
                .anyMatch(option -> option != null && option.arity().min() > 0);
    }
}
