package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.text.Suggestion;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.ResolvedProperties;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts a Kafka broker's file, of the ZooKeeper era or KRaft, to Flotilla's own keys. */
public final class ConfigMigration {
    /** Starts a comment that the user must see, even if the new file is never read. */
    public static final String WARNING = "warning: ";

    private static final String LISTENERS = ServerKey.LISTENERS.key();
    private static final String ADVERTISED = ServerKey.ADVERTISED_LISTENERS.key();

    private final Map<String, String> entries;
    private final List<String> notes = new ArrayList<>();

    private ConfigMigration(Map<String, String> entries) {
        this.entries = new LinkedHashMap<>(entries);
    }

    /**
     * The new file, with a comment for each change.
     *
     * @param voters {@code id@host:port,...} of the brokers that become controllers; empty for a single node
     * @throws ConfigException if the result would not start
     */
    public static String migrate(Path path, String voters) throws ConfigException, InputFileException {
        PropertiesFile file = PropertiesFile.read(path);
        if (!file.problems().isEmpty()) {
            throw new ConfigException(path.toString(), file.problems(), List.of());
        }
        var migration = new ConfigMigration(file.values());
        migration.normalize();
        var resolved = new ResolvedProperties(migration.entries, System.getenv());
        if (!resolved.problems().isEmpty()) {
            throw new ConfigException(
                    path.toString(), List.copyOf(resolved.problems().values()), List.of());
        }
        migration.entries.clear();
        resolved.values().forEach((key, value) -> migration.entries.put(key, value.trim()));
        try {
            migration.run(voters);
            ServerProperties properties = ServerProperties.of(path.toString(), migration.entries, Map.of());
            NodeConfig.of(path.toString(), properties);
            ReplicationFactors.warnings(properties).forEach(warning -> migration.notes.add(WARNING + warning));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(
                    path.toString(),
                    List.of(ErrorMessages.excerpt(resolved.redact(ErrorMessages.describe(e)))),
                    List.of());
        } catch (ConfigException e) {
            throw new ConfigException(
                    path.toString(), e.problems().stream().map(resolved::redact).toList(), List.of());
        }
        migration.restoreVariables(resolved);
        var text = new StringBuilder();
        migration.notes.forEach(
                note -> text.append("# ").append(ErrorMessages.excerpt(note)).append('\n'));
        migration.entries.forEach((key, value) -> text.append(key)
                .append('=')
                .append(value.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r"))
                .append('\n'));
        return text.toString();
    }

    /** Puts each variable back, also where its key has gained or lost a listener's prefix. */
    private void restoreVariables(ResolvedProperties resolved) {
        Map<String, String> templates = resolved.templates();
        entries.replaceAll((key, value) -> Stream.concat(Stream.of(key), templates.keySet().stream())
                .filter(old -> ("." + old)
                        .endsWith("."
                                + ListenerKey.parse(key)
                                        .map(own -> own.key().key())
                                        .orElse(key)))
                .filter(old -> resolved.values().getOrDefault(old, "").trim().equals(value))
                .findFirst()
                .map(templates::get)
                .orElse(value));
        templates.forEach((key, template) -> {
            if (!entries.containsValue(template)) {
                notes.add(WARNING + key + " was converted or removed, so the file no longer follows its variables");
            }
        });
        resolved.warnings().values().forEach(warning -> notes.add(WARNING + warning));
        entries.putAll(resolved.declarations());
    }

    /** The steps that need no variable's value. */
    private void normalize() {
        for (String key : List.copyOf(entries.keySet())) {
            String value = entries.getOrDefault(key, "").trim();
            String bare = value.replaceFirst("\\s+#.*", "");
            entries.put(key, bare);
            if (!bare.equals(value)) {
                notes.add("removed the comment after " + key + ", which was part of its value");
            }
            ForeignKeys.ignoredBecause(key)
                    .or(() -> Optional.of("Flotilla needs no ZooKeeper").filter(reason -> key.startsWith("zookeeper.")))
                    .ifPresent(reason -> {
                        entries.remove(key);
                        String level = ForeignKeys.tieringAdvice(key).isPresent() ? WARNING : "";
                        notes.add(level + "removed " + key + ": " + reason);
                    });
        }
        ServerProperties.renameAliases(entries).forEach((old, name) -> notes.add("renamed " + old + " to " + name));
    }

    private void run(String voters) throws InputFileException {
        StorageBootstrap.addTo(entries);
        if (!entries.containsKey(KraftFile.CONTROLLER_LISTENER_NAMES)) {
            replaceHostAndPort();
            addQuorum(voters);
        } else if (!voters.isEmpty()) {
            throw new IllegalArgumentException("this is a KRaft file, which names its controllers; leave out --voters");
        }

        notes.addAll(KraftFile.translate(entries));
        removeUnknownKeys();
        notes.add("log.dirs must be empty directories: Flotilla does not read Kafka's logs");
    }

    /** Kafka's legacy host and port keys apply only if listeners is not set. */
    private void replaceHostAndPort() {
        String port = take("port", "9092");
        String host = take("host.name", "");
        String advertisedPort = take("advertised.port", port);
        String advertisedHost = take("advertised.host.name", host);
        if (entries.putIfAbsent(LISTENERS, "PLAINTEXT://" + host + ":" + port) == null) {
            entries.putIfAbsent(ADVERTISED, "PLAINTEXT://" + advertisedHost + ":" + advertisedPort);
        }
    }

    /** Kafka ignores a misspelled key, so it is not corrected. Security settings stay, and fail the validation. */
    private void removeUnknownKeys() {
        for (String key : List.copyOf(entries.keySet())) {
            Optional<String> meant = Suggestion.nearest(key, ServerKey.names());
            if (ServerKey.named(key).isEmpty() && isSafeToDrop(key)) {
                entries.remove(key);
                Optional<String> hint = ForeignKeys.unsupported(key).map(reason -> ": " + reason);
                notes.add(WARNING + "removed the unknown key " + key
                        + hint.or(() -> meant.map(near -> "; did you mean " + near + "?"))
                                .orElse(""));
            }
        }
    }

    /** Whether an unknown key neither is nor resembles one that Flotilla must refuse, such as a security setting. */
    static boolean isSafeToDrop(String key) {
        return !key.equals("broker.id")
                && ForeignKeys.advice(key)
                        .or(() -> Suggestion.nearest(key, ServerKey.names()).flatMap(ForeignKeys::advice))
                        .isEmpty();
    }

    private String take(String key, String fallback) {
        String value = entries.remove(key);
        if (value != null) {
            notes.add("removed " + key + ": listeners and advertised.listeners replace it");
        }
        return value == null ? fallback : value;
    }

    private void addQuorum(String voterList) {
        String id = entries.getOrDefault(ServerKey.NODE_ID.key(), "");
        if (ServerKey.NODE_ID.defect(id).isPresent()) {
            throw new IllegalArgumentException("broker.id must be set to a number from 0; Flotilla generates no ids");
        }
        Map<String, Endpoint> listeners = KraftFile.listeners(LISTENERS, entries.getOrDefault(LISTENERS, ""));
        // Traffic between nodes stays on the interface that Kafka used for it.
        String interBroker = KraftFile.interBroker(entries);
        Endpoint peers = Optional.ofNullable(listeners.get(interBroker))
                .or(() -> listeners.values().stream().findFirst())
                .orElseThrow(() -> new IllegalArgumentException("listeners is empty"));
        Map<Integer, Endpoint> voters = KraftFile.parsed("--voters", voterList, VoterList::parse);
        if (voters.isEmpty()) {
            int port = 1
                    + listeners.values().stream().mapToInt(Endpoint::port).max().orElseThrow();
            voters.put(
                    Integer.valueOf(id), new Endpoint(peers.isWildcard() ? KraftFile.hostName() : peers.host(), port));
            notes.add("this node is a cluster of its own; for several, migrate each file with the same --voters");
        }
        Endpoint voter = voters.get(Integer.valueOf(id));
        if (voter != null) {
            listeners.put("CONTROLLER", new Endpoint(peers.host(), voter.port()));
        }
        entries.put(LISTENERS, KraftFile.format(listeners, "://"));
        entries.put(KraftFile.CONTROLLER_LISTENER_NAMES, "CONTROLLER");
        String protocol = KraftFile.mappedProtocols(entries).getOrDefault(interBroker, interBroker);
        entries.merge(KraftFile.PROTOCOL_MAP, "CONTROLLER:" + protocol, (given, added) -> given + "," + added);
        entries.put(ServerKey.CONTROLLER_QUORUM_VOTERS.key(), KraftFile.format(voters, "@"));
        entries.put(ServerKey.PROCESS_ROLES.key(), voter == null ? "broker" : "broker,controller");
        notes.add("added process.roles: controllers take the place of ZooKeeper");
    }
}
