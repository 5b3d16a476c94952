package io.flotilla.cli.common;

import io.flotilla.client.AdminConfig;
import io.flotilla.client.ClientConfig;
import io.flotilla.client.ConsumerConfig;
import io.flotilla.client.ProducerConfig;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.ResolvedProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The connection options of every tool. */
public final class ClusterOptions {
    public static final String ZOOKEEPER = "--zookeeper";
    public static final String NO_ZOOKEEPER =
            ZOOKEEPER + ": Flotilla needs no ZooKeeper; use --bootstrap-server with a broker's address";

    /** Common in Kafka client files, and dropped unless the tool's own client has the key. */
    private static final List<String> IGNORED_KEYS =
            List.of("key.serializer", "value.serializer", "key.deserializer", "value.deserializer", "isolation.level");

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(
            names = "--bootstrap-server",
            required = true,
            paramLabel = "HOST:PORT,...",
            description = "client listeners of one or more brokers")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private String bootstrapServer;

    @Option(names = "--command-config", paramLabel = "FILE", description = "client properties file")
    private @Nullable Path commandConfig;

    @Option(names = ZOOKEEPER, hidden = true, description = "rejected: use --bootstrap-server")
    private @Nullable String zookeeper;

    /** Read once, since it may be a pipe. */
    private @Nullable PropertiesFile file;

    /** The contents of --command-config, with its variables unresolved; empty without that option. */
    public Map<String, String> fileValues() throws IOException {
        if (file == null && commandConfig != null) {
            file = ToolProperties.read(commandConfig, spec.commandLine().getErr());
        }
        return file == null ? Map.of() : file.values();
    }

    /** These options as they were given, for a command that the user is to run next. */
    public String asArguments() {
        return "--bootstrap-server " + ShellWords.quote(bootstrapServer)
                + (commandConfig == null ? "" : " --command-config " + ShellWords.quote(commandConfig.toString()));
    }

    /** The configuration of an admin client; {@code overrides} win over the file. */
    public Map<String, String> config(Map<String, String> overrides) throws IOException, CommandFailure {
        return merge(overrides, AdminConfig.defaults().keySet(), AdminConfig::of);
    }

    public Map<String, String> producerConfig(Map<String, String> overrides) throws IOException, CommandFailure {
        return merge(overrides, ProducerConfig.defaults().keySet(), ProducerConfig::of);
    }

    public Map<String, String> consumerConfig(Map<String, String> overrides) throws IOException, CommandFailure {
        return merge(overrides, ConsumerConfig.defaults().keySet(), ConsumerConfig::of);
    }

    /** Drops the file's keys that belong to another kind of client, so that all tools can share one file. */
    private Map<String, String> merge(
            Map<String, String> overrides, Set<String> ownKeys, Consumer<Map<String, String>> validator)
            throws IOException, CommandFailure {
        if (zookeeper != null) {
            throw new CommandFailure(NO_ZOOKEEPER);
        }
        Map<String, String> config = new TreeMap<>(fileValues());
        config.keySet().removeIf(key -> !ownKeys.contains(key) && isClientKey(key));
        config.put(ClientConfig.BOOTSTRAP_SERVERS, bootstrapServer);
        config.putAll(overrides);
        config.keySet().removeIf(key -> IGNORED_KEYS.contains(key) && !ownKeys.contains(key));
        var resolved = new ResolvedProperties(config, System.getenv());
        resolved.warnings()
                .values()
                .forEach(warning ->
                        spec.commandLine().getErr().println("warning: " + locate(warning, config) + warning));
        if (!resolved.problems().isEmpty()) {
            throw new CommandFailure(resolved.problems().values().stream()
                    .map(problem -> locate(problem, config) + problem)
                    .collect(Collectors.joining("\n  ")));
        }
        try {
            validator.accept(resolved.values());
        } catch (IllegalArgumentException e) {
            String problem = resolved.redact(withoutPasswords(ErrorMessages.describe(e), resolved.values()));
            throw new CommandFailure(locate(problem, config) + ErrorMessages.excerpt(problem));
        }
        return new TreeMap<>(resolved.values());
    }

    /** Hides values that contain a password, as happens when a stray backslash joins two lines of the file. */
    private static String withoutPasswords(String problem, Map<String, String> config) {
        String safe = problem;
        for (String value : config.values()) {
            if (value.matches("(?s).*password\\s*=.*")) {
                safe = safe.replace(value.trim(), "[hidden: contains a password]");
            }
        }
        return safe;
    }

    private static boolean isClientKey(String key) {
        return Stream.of(AdminConfig.defaults(), ProducerConfig.defaults(), ConsumerConfig.defaults())
                .anyMatch(defaults -> defaults.containsKey(key));
    }

    /** The file and line of the first key named in a problem, if its value came from the file. */
    private String locate(String problem, Map<String, String> config) {
        for (String word : problem.split("[ '=:]", -1)) {
            if (file != null && config.containsKey(word)) {
                return config.get(word).equals(file.values().get(word))
                        ? commandConfig + ": line " + file.lines().get(word) + ": "
                        : "";
            }
        }
        return "";
    }
}
