package io.flotilla.server.config;

import io.flotilla.model.image.ConfigType;
import io.flotilla.model.text.Suggestion;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.ResolvedProperties;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The values of a server.properties file with environment overrides applied, each checked on its own. An invalid value
 * is recorded as a problem and reads as its default, so that {@link NodeConfig#of} can run its checks across keys and
 * report everything at once. Not modified once its factory method returns.
 */
public final class ServerProperties {
    private static final String BROKER_ID = "broker.id";
    private static final String COMMAND_LINE = "command line: ";

    /** An earlier version ignored these keys, so an invalid value must not stop an upgraded node. */
    private static final Set<ServerKey> FORMERLY_IGNORED = EnumSet.of(
            ServerKey.COMPRESSION_TYPE,
            ServerKey.NUM_NETWORK_THREADS,
            ServerKey.NUM_IO_THREADS,
            ServerKey.BACKGROUND_THREADS,
            ServerKey.GROUP_COORDINATOR_THREADS,
            ServerKey.FETCH_MAX_BYTES,
            ServerKey.REPLICA_FETCH_MAX_BYTES,
            ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES,
            ServerKey.NUM_REPLICA_FETCHERS,
            ServerKey.REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND);

    private final Map<ServerKey, String> values = new EnumMap<>(ServerKey.class);
    /** Where each key was set (a line, the command line or a variable), as a prefix for messages. */
    private final Map<ServerKey, String> origins = new EnumMap<>(ServerKey.class);

    private final Map<ListenerKey, String> listenerValues = new LinkedHashMap<>();
    private final Set<ServerKey> invalid = EnumSet.noneOf(ServerKey.class);
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final String source;
    private UnaryOperator<String> redactor = UnaryOperator.identity();

    /** Whether an unknown key that was written for Kafka only warns, as in Kafka. */
    private boolean lenient;

    private ServerProperties(String source) {
        this.source = source;
    }

    /**
     * Reads a file, and resolves the variables of its config providers.
     *
     * @param overrides from the command line; they override the file
     * @param environment variables such as FLOTILLA_LOG_DIRS override both
     * @throws ConfigException if the file cannot be read, or a variable cannot be resolved
     */
    public static ServerProperties load(Path path, Map<String, String> overrides, Map<String, String> environment)
            throws ConfigException {
        try {
            PropertiesFile file = PropertiesFile.read(path);
            var properties = new ServerProperties(path.toString());
            properties.problems.addAll(file.problems());
            properties.warnings.addAll(file.warnings());
            Map<String, String> prefixes = new TreeMap<>();
            file.lines().forEach((name, line) -> prefixes.put(name, "line " + line + ": "));
            Map<String, String> entries = new LinkedHashMap<>(file.values());
            renameAliases(entries).forEach((old, name) -> prefixes.put(name, prefixes.getOrDefault(old, "")));
            Map<String, String> renamed = new LinkedHashMap<>(overrides);
            renameAliases(renamed);
            entries.putAll(renamed);
            renamed.keySet().stream()
                    .filter(name -> !ResolvedProperties.isVariable(renamed.getOrDefault(name, "")))
                    .flatMap(name -> ServerKey.named(name.replaceFirst("^listener\\.name\\.[^.]+\\.", "")).stream())
                    .filter(ServerKey::isSecret)
                    .forEach(key -> properties.problems.add("command line: every user can read " + key.key()
                            + " there; put it in the file, or in " + key.environmentVariable()));
            renamed.keySet().forEach(name -> prefixes.put(name, COMMAND_LINE));
            addEnvironment(environment, entries, prefixes);
            Map<String, String> resolved = properties.resolve(entries, prefixes, environment);
            StorageBootstrap.addTo(resolved);
            return properties.with(resolved, prefixes);
        } catch (InputFileException e) {
            throw new ConfigException(e.file(), List.of(e.problem()), List.of());
        }
    }

    private Map<String, String> resolve(
            Map<String, String> entries, Map<String, String> prefixes, Map<String, String> environment)
            throws ConfigException {
        var resolved = new ResolvedProperties(entries, environment);
        resolved.warnings().forEach((name, warning) -> warnings.add(prefixes.getOrDefault(name, "") + warning));
        Map<String, String> unresolved = new LinkedHashMap<>(resolved.problems());
        unresolved.keySet().removeIf(name -> ForeignKeys.ignoredBecause(name).isPresent());
        unresolved.forEach((name, problem) -> problems.add(prefixes.getOrDefault(name, "") + problem));
        if (!unresolved.isEmpty()) {
            throw new ConfigException(source, problems, warnings());
        }
        redactor = resolved::redact;
        Map<String, String> result = new LinkedHashMap<>(resolved.values());
        renameAliases(result); // broker.id may equal node.id only now
        return result;
    }

    /** As {@link #load}, from entries that are already read and resolved; {@code source} names them in messages. */
    public static ServerProperties of(String source, Map<String, String> given, Map<String, String> environment) {
        Map<String, String> entries = new LinkedHashMap<>(given);
        Map<String, String> prefixes = new TreeMap<>();
        renameAliases(entries);
        addEnvironment(environment, entries, prefixes);
        return new ServerProperties(source).with(entries, prefixes);
    }

    /**
     * From the entries of {@link KafkaVariables}.
     *
     * @param prefixes where each entry was set, as a prefix for messages about it
     */
    static ServerProperties ofContainer(
            String source,
            Map<String, String> entries,
            Map<String, String> prefixes,
            List<String> warnings,
            Map<String, String> environment)
            throws ConfigException {
        var properties = new ServerProperties(source);
        properties.lenient = true;
        properties.warnings.addAll(warnings);
        return properties.with(properties.resolve(entries, prefixes, environment), prefixes);
    }

    /** From values that are already validated, which are taken as they are. */
    public static ServerProperties ofValid(Map<ServerKey, String> given) {
        var properties = new ServerProperties("the cluster's settings");
        for (ServerKey key : ServerKey.values()) {
            key.defaultValue().ifPresent(fallback -> properties.values.put(key, fallback));
        }
        properties.values.putAll(given);
        given.keySet().forEach(key -> properties.origins.put(key, ""));
        return properties;
    }

    /** Renames broker.id and log.dir, and returns new names by old name. As in Kafka, log.dirs wins over log.dir. */
    static Map<String, String> renameAliases(Map<String, String> entries) {
        Map<String, String> renamed = new TreeMap<>();
        String dir = entries.remove("log.dir");
        if (dir != null && entries.putIfAbsent(ServerKey.LOG_DIRS.key(), dir) == null) {
            renamed.put("log.dir", ServerKey.LOG_DIRS.key());
        }
        String id = entries.get(BROKER_ID);
        if (id != null
                && entries.getOrDefault(ServerKey.NODE_ID.key(), id).trim().equals(id.trim())) {
            entries.remove(BROKER_ID);
            entries.put(ServerKey.NODE_ID.key(), id);
            renamed.put(BROKER_ID, ServerKey.NODE_ID.key());
        }
        return renamed;
    }

    private static void addEnvironment(
            Map<String, String> environment, Map<String, String> entries, Map<String, String> prefixes) {
        for (ServerKey key : ServerKey.values()) {
            String override = environment.get(key.environmentVariable());
            if (override != null) {
                entries.put(key.key(), override);
                prefixes.put(key.key(), key.environmentVariable() + ": ");
            }
        }
    }

    /** @param prefixes where each entry was set, as a prefix for messages about it */
    private ServerProperties with(Map<String, String> entries, Map<String, String> prefixes) {
        try {
            warnings.addAll(KraftFile.translate(entries));
        } catch (IllegalArgumentException e) {
            String problem = ErrorMessages.excerpt(ErrorMessages.describe(e));
            problems.add(prefixes.getOrDefault(problem.split("[ =:]", 2)[0], "") + problem);
            KraftFile.KEYS.forEach(entries::remove);
            entries.keySet().removeIf(KraftSecurity::isKafkas);
            entries.remove(problem.split("[ =:]", 2)[0]);
            entries.putIfAbsent(ServerKey.CLUSTER_ID.key(), "unknown");
            invalid.addAll(List.of(
                    ServerKey.LISTENERS,
                    ServerKey.CONTROLLER_QUORUM_VOTERS,
                    ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS));
        }
        entries.forEach((name, value) -> {
            String origin = prefixes.getOrDefault(name, "");
            Optional<String> ignored = ForeignKeys.ignoredBecause(name, value);
            Optional<ListenerKey> prefixed = ListenerKey.parse(name);
            if (ignored.isPresent()) {
                warnings.add(origin + name + " has no effect: " + ignored.get());
            } else if (prefixed.isPresent()) {
                prefixed.get()
                        .key()
                        .defect(value.trim())
                        .ifPresentOrElse(
                                defect -> problems.add(origin
                                        + name
                                        + shown(prefixed.get().key(), value)
                                        + ErrorMessages.excerpt(defect)),
                                () -> listenerValues.put(prefixed.get(), value.trim()));
            } else if (name.equals(BROKER_ID)) {
                problems.add(origin + "broker.id and node.id are the same key; set one of them");
            } else {
                known(name, origin).ifPresent(key -> {
                    origins.put(key, origin);
                    values.put(
                            key, key.type() == ConfigType.BOOLEAN ? key.type().normalize(value) : value.trim());
                });
            }
        });
        Arrays.stream(ServerKey.values()).forEach(this::check);
        return this;
    }

    private Optional<ServerKey> known(String name, String origin) {
        Optional<ServerKey> key = ServerKey.named(name);
        if (key.isEmpty()) {
            String advice = ForeignKeys.advice(name)
                    .or(() -> ForeignKeys.unsupported(name))
                    .or(() -> Suggestion.nearest(name, ServerKey.names()).map(near -> "did you mean " + near + "?"))
                    .orElse("'flotilla config keys' lists the known ones");
            if (lenient && !origin.startsWith(KafkaVariables.OWN_PREFIX) && ConfigMigration.isSafeToDrop(name)) {
                warnings.add(origin + "ignoring the unknown key " + ErrorMessages.excerpt(name) + ": " + advice);
            } else {
                problems.add(origin + "unknown key " + ErrorMessages.excerpt(name) + ": " + advice);
            }
        }
        return key;
    }

    private void check(ServerKey key) {
        KafkaRanges.nearest(key, values.getOrDefault(key, "")).ifPresent(nearest -> {
            String given = values.put(key, nearest);
            warnings.add(
                    origins.get(key) + key.key() + "=" + given + " is outside the supported range; using " + nearest);
        });
        String value = values.get(key);
        if (value != null && FORMERLY_IGNORED.contains(key)) {
            key.defect(value).ifPresent(defect -> {
                warnings.add(origins.remove(key) + key.key() + "=" + ErrorMessages.excerpt(value) + " has no effect: "
                        + ErrorMessages.excerpt(defect));
                values.remove(key);
            });
        } else if (value != null) {
            key.defect(value).ifPresent(defect -> reject(key, shown(key, value) + ErrorMessages.excerpt(defect)));
        } else if (key.defaultValue().isEmpty()) {
            reject(key, " is not set: " + key.documentation());
        }
        key.defaultValue().ifPresent(fallback -> values.putIfAbsent(key, fallback));
    }

    private static String shown(ServerKey key, String value) {
        boolean hidden =
                key.isSecret() || (key.key().startsWith("remote.storage.") && RemoteConfig.mayHoldCredential(value));
        return hidden ? " is invalid: " : "=" + ErrorMessages.excerpt(value) + ": ";
    }

    private void reject(ServerKey key, String problem) {
        problems.add(origins.getOrDefault(key, "") + key.key() + problem);
        invalid.add(key);
        values.remove(key);
    }

    /** The problems of single values, then {@code more}, each prefixed with where its key was set, if known. */
    List<String> problemsWith(List<String> more) {
        List<String> all = new ArrayList<>(problems);
        for (String problem : more) {
            all.add(ServerKey.named(problem.split("[ =:]", 2)[0])
                            .map(origins::get)
                            .orElse("")
                    + problem);
        }
        return all.stream().map(redactor).toList();
    }

    List<String> warnings() {
        return warnings.stream()
                .map(warning -> source + ": " + redactor.apply(warning))
                .toList();
    }

    /** Checks across keys skip invalid values, which would only produce follow-on errors. */
    boolean isValid(ServerKey... keys) {
        return Arrays.stream(keys).noneMatch(invalid::contains);
    }

    /** Whether the key has a non-blank value, valid or not. */
    boolean hasValue(ServerKey key) {
        return !isValid(key) || !text(key).isBlank();
    }

    /** Whether the file, the command line or the environment sets the key. */
    public boolean isGiven(ServerKey key) {
        return origins.containsKey(key);
    }

    /** Whether the value comes from --override. */
    boolean isOverridden(ServerKey key) {
        return COMMAND_LINE.equals(origins.get(key));
    }

    public String text(ServerKey key) {
        String value = values.get(key);
        if (value == null) {
            throw new IllegalStateException(key.key() + " has no value");
        }
        return value;
    }

    /** The listener's own value of the key, or else the shared one. */
    String text(String listener, ServerKey key) {
        return listenerValues.getOrDefault(new ListenerKey(listener, key), text(key));
    }

    /** The valid values of keys with a listener's prefix. */
    Map<ListenerKey, String> listenerValues() {
        return Collections.unmodifiableMap(listenerValues);
    }

    public int number(ServerKey key) {
        return Integer.parseInt(text(key));
    }

    public long longNumber(ServerKey key) {
        return Long.parseLong(text(key));
    }

    public double realNumber(ServerKey key) {
        return Double.parseDouble(text(key));
    }

    public boolean flag(ServerKey key) {
        return Boolean.parseBoolean(text(key));
    }
}
