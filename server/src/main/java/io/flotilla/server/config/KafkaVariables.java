package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Configures a node as the container images of Apache Kafka and Confluent do: from a mounted file, overridden by
 * {@code KAFKA_*} variables, overridden by {@code FLOTILLA_*} variables. The keys are those of a {@link KraftFile}.
 */
public final class KafkaVariables {
    /** Options of {@code storage format}. */
    public static final String FORMAT_ARGS = "STORAGE_FORMAT_ARGS";

    static final String OWN_PREFIX = "FLOTILLA_";

    private static final String SOURCE = "the container's configuration";
    private static final String PREFIX = "KAFKA_";
    private static final String BITNAMI_PREFIX = "KAFKA_CFG_";
    private static final String MOUNTED_FILE = "mnt/shared/config/server.properties";
    private static final String SECRETS = "etc/kafka/secrets";
    private static final String LISTENERS = ServerKey.LISTENERS.key();
    private static final String ADVERTISED = ServerKey.ADVERTISED_LISTENERS.key();
    private static final String LOG_DIRS = ServerKey.LOG_DIRS.key();
    private static final String IDENTITY_FILE = "meta.properties";
    private static final int HTTP_PORT = 9095;

    /** The default of Apache Kafka's image. */
    private static final String CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";

    private static final String KRAFT_REMEDY = "set KAFKA_NODE_ID, KAFKA_PROCESS_ROLES=broker,controller,"
            + " KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER, a CONTROLLER://:PORT in KAFKA_LISTENERS, and on every node"
            + " the same KAFKA_CONTROLLER_QUORUM_VOTERS=ID@HOST:PORT,...";

    /** The launcher's variables, and those that Kubernetes sets for each service whose name has one of the prefixes. */
    private static final Pattern NO_KEY =
            Pattern.compile("KAFKA_((HEAP_|JVM_PERFORMANCE_|GC_LOG_|JMX_)?OPTS|JMX_HOSTNAME)"
                    + "|KAFKA_LOG4J_ROOT_LOGLEVEL|FLOTILLA_(HEAP|OPTS|LIB|.*LOG_LEVEL|LOG_FILE.*|PROPERTIES)"
                    + "|.*_(SERVICE_HOST|SERVICE_PORT.*|PORT|PORT_\\d.*)");

    /** Keys of the ZooKeeper era, which a KRaft broker ignores. */
    private static final Pattern LEGACY = Pattern.compile("zookeeper\\..*|(advertised\\.)?(port|host\\.name)");

    private static final List<String> KAFKA_FILES =
            List.of("__cluster_metadata-0", "bootstrap.checkpoint", "replication-offset-checkpoint");

    private final Map<String, String> environment;
    private final Path root;
    private final Map<String, String> entries = new LinkedHashMap<>();

    /** Where each entry was set, as a prefix for messages about it. */
    private final Map<String, String> origins = new TreeMap<>();

    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    private KafkaVariables(Map<String, String> environment, Path root) {
        this.environment = new TreeMap<>(environment);
        this.root = root;
    }

    /**
     * Reads the configuration, and creates the node's directories.
     *
     * @param format from {@link #FORMAT_ARGS}. As in Kafka, it applies only at the first start
     * @param root of the container's file system
     * @param isFree whether the HTTP listener can have a port that no other listener of this node uses
     * @throws ConfigException also if the node would start empty beside existing data
     */
    public static NodeConfig load(
            Map<String, String> environment, StorageBootstrap.Format format, Path root, IntPredicate isFree)
            throws ConfigException {
        var variables = new KafkaVariables(environment, root);
        try {
            variables.read();
            variables.addDefaults(isFree);
        } catch (InputFileException e) {
            variables.problems.add(ErrorMessages.describe(e));
        }
        boolean formats = !format.equals(StorageBootstrap.Format.NONE) && variables.isUnformatted();
        Map<String, String> quorum = formats ? variables.addQuorum(format) : Map.of();
        variables.failOnProblems();
        NodeConfig config = NodeConfig.of(
                SOURCE,
                ServerProperties.ofContainer(
                        SOURCE, variables.entries, variables.origins, variables.warnings, environment));
        JaasUsers.refuse(SOURCE, config, environment);
        variables.prepareDirectories(config);
        variables.failOnProblems();
        if (formats) {
            try {
                StorageBootstrap.record(config, config.clusterId(), quorum, format.users());
            } catch (IOException e) {
                throw new ConfigException(FORMAT_ARGS, List.of(ErrorMessages.describe(e)), List.of());
            }
        }
        return config;
    }

    private boolean isUnformatted() {
        if (StorageBootstrap.directories(entries).anyMatch(path -> Files.exists(path.resolve(StorageBootstrap.FILE)))) {
            return false;
        }
        Optional<Path> used = StorageBootstrap.directories(entries)
                .filter(KafkaVariables::holdsNode)
                .findFirst();
        used.ifPresent(path -> warnings.add(FORMAT_ARGS + " has no effect: " + path
                + " was formatted without it; to form a new cluster, start with an empty volume"));
        return used.isEmpty();
    }

    private Map<String, String> addQuorum(StorageBootstrap.Format format) {
        try {
            Map<String, String> quorum = format.quorum(entries);
            quorum.forEach((key, value) -> put(key, value, FORMAT_ARGS + ": "));
            return quorum;
        } catch (IOException e) {
            problems.add(FORMAT_ARGS + ": " + e.getMessage());
            return Map.of();
        }
    }

    private void failOnProblems() throws ConfigException {
        if (!problems.isEmpty()) {
            throw new ConfigException(SOURCE, problems, warnings);
        }
    }

    private void read() throws InputFileException, ConfigException {
        refuseBitnami();
        Path mounted = root.resolve(MOUNTED_FILE);
        if (StrictFiles.mayExist(mounted)) {
            PropertiesFile file = PropertiesFile.read(mounted);
            file.problems().forEach(problem -> problems.add(mounted + ": " + problem));
            file.warnings().forEach(warning -> warnings.add(mounted + ": " + warning));
            file.lines().forEach((key, line) -> origins.put(key, mounted + ", line " + line + ": "));
            override(file.values());
        }
        Stream.of("log4j2.yaml", "log4j.properties")
                .map(mounted::resolveSibling)
                .filter(Files::exists)
                .forEach(file -> warnings.add(file + " has no effect: set KAFKA_LOG4J_ROOT_LOGLEVEL instead"));
        readVariables(PREFIX);
        if (!environment.getOrDefault("CLUSTER_ID", "").isBlank()) {
            put(ServerKey.CLUSTER_ID.key(), environment.getOrDefault("CLUSTER_ID", ""), "CLUSTER_ID: ");
        }
        readSecrets();
        readVariables(OWN_PREFIX);
        if (!text("zookeeper.connect").isEmpty()
                && text(ServerKey.PROCESS_ROLES.key()).isEmpty()) {
            // Converted one by one, the brokers of one cluster would each form their own.
            problems.add(
                    origins.get("zookeeper.connect") + "Flotilla needs no ZooKeeper; remove it, and " + KRAFT_REMEDY);
        } else if (text(KraftFile.CONTROLLER_LISTENER_NAMES).isEmpty()) {
            problems.add("KAFKA_CONTROLLER_LISTENER_NAMES is not set: remove Kafka's variables, or " + KRAFT_REMEDY);
        }
        for (String key : List.copyOf(entries.keySet())) {
            if (LEGACY.matcher(key).matches()) {
                entries.remove(key);
                warnings.add(origins.get(key) + key + " has no effect: only a broker with ZooKeeper reads it");
            }
        }
    }

    private void refuseBitnami() throws ConfigException {
        String renamed = variables(BITNAMI_PREFIX)
                .map(name -> PREFIX + name.substring(BITNAMI_PREFIX.length()))
                .collect(Collectors.joining(", "));
        if (!renamed.isEmpty()) {
            problems.add(BITNAMI_PREFIX + "*: Bitnami's variables and paths are not supported; rename them to "
                    + renamed + ", and mount the data volume at /var/lib/kafka/data");
            failOnProblems();
        }
    }

    private Stream<String> variables(String prefix) {
        return environment.keySet().stream()
                .filter(name -> name.startsWith(prefix) && !NO_KEY.matcher(name).matches());
    }

    private void readVariables(String prefix) {
        Map<String, String> values = new LinkedHashMap<>();
        variables(prefix).forEach(name -> {
            String key = Stream.of(ServerKey.values())
                    .filter(own -> own.environmentVariable().equals(name))
                    .map(ServerKey::key)
                    .findFirst()
                    .orElseGet(() -> name.substring(prefix.length())
                            .toLowerCase(Locale.ROOT)
                            .replace('_', '.')
                            .replace("...", "-")
                            .replace("..", "_"));
            String value = environment.getOrDefault(name, "");
            values.put(key, prefix.equals(PREFIX) ? unescape(value, name + ": ") : value);
            origins.put(key, name + ": ");
        });
        override(values);
    }

    /** Kafka's images paste a value into a properties file. A problem omits it, because it may be a password. */
    private String unescape(String value, String origin) {
        Properties parsed = new Properties();
        try {
            // The second key is missing if the value ends in a line continuation.
            parsed.load(new StringReader("value=" + value.replaceFirst("[\r\n]+\\z", "") + "\nnext="));
        } catch (IOException | IllegalArgumentException e) {
            parsed.clear();
        }
        if (!parsed.keySet().equals(Set.of("value", "next"))) {
            problems.add(origin + "the value is read as in a properties file; write a backslash as \\\\ and a line"
                    + " break as \\n, or end every line but the last with a backslash");
        }
        return parsed.getProperty("value", "");
    }

    private void override(Map<String, String> values) {
        Map<String, String> renamed = new LinkedHashMap<>(values);
        ServerProperties.renameAliases(renamed).forEach((old, key) -> origins.put(key, origins.getOrDefault(old, "")));
        entries.putAll(renamed);
    }

    /** As in Kafka's image, a named file overrides the plain key only if a listener's name ends in SSL. */
    private void readSecrets() {
        for (String name : List.of(
                "keystore.filename",
                "keystore.credentials",
                "key.credentials",
                "truststore.filename",
                "truststore.credentials")) {
            String file = text("ssl." + name);
            String key = "ssl." + name.replace("filename", "location").replace("credentials", "password");
            String origin = origins.getOrDefault("ssl." + name, "");
            entries.remove("ssl." + name);
            if (!file.isEmpty() && (text(key).isEmpty() || text(ADVERTISED).contains("SSL://"))) {
                Path path = Path.of(root.toString(), SECRETS, file);
                try {
                    put(
                            key,
                            name.endsWith("filename")
                                    ? path.toString()
                                    : unescape(TextFile.read(path, 1).text(), origin),
                            origin);
                } catch (InputFileException e) {
                    // The value may be the password itself, given by mistake.
                    problems.add(origin + "must name a readable file in " + root.resolve(SECRETS) + ": " + e.problem());
                }
            }
        }
    }

    private void addDefaults(IntPredicate isFree) throws InputFileException {
        if (text(LISTENERS).isEmpty() && !text(ADVERTISED).isEmpty()) {
            put(LISTENERS, text(ADVERTISED).replaceAll("://[^,]*:", "://:"), origins.getOrDefault(ADVERTISED, ""));
        }
        chooseLogDirs();
        StorageBootstrap.addTo(entries);
        entries.putIfAbsent(ServerKey.CLUSTER_ID.key(), CLUSTER_ID);
        // Compose files give other containers the address of the inter-broker listener.
        entries.putIfAbsent(KraftFile.INTER_BROKER_CLIENTS, "true");
        if (!entries.containsKey(ServerKey.HTTP_LISTENER.key())
                && !text(LISTENERS)
                        .matches("(?s).*:(" + HTTP_PORT + "|" + (HTTP_PORT - KraftFile.PEER_PORT_OFFSET) + ")\\b.*")
                && isFree.test(HTTP_PORT)) {
            entries.put(ServerKey.HTTP_LISTENER.key(), new Endpoint("0.0.0.0", HTTP_PORT).toString());
        }
    }

    private void chooseLogDirs() {
        KafkaVolumes volumes = KafkaVolumes.of(root);
        if (text(LOG_DIRS).isEmpty()) {
            Path directory = volumes.paths().stream()
                    .filter(KafkaVariables::holdsNode)
                    .findFirst()
                    .or(volumes::persistent)
                    .orElse(volumes.paths().get(0));
            entries.put(LOG_DIRS, directory.toString());
        }
        List<Path> used = Stream.of((text(LOG_DIRS) + "," + text(ServerKey.METADATA_LOG_DIR.key())).split(",", -1))
                .map(directory -> Path.of(directory.trim()))
                .toList();
        for (Path volume : volumes.unusedBy(used)) {
            warnings.add("the volume at " + volume + " is not used, because log.dirs is " + text(LOG_DIRS)
                    + "; to keep the data in it, set KAFKA_LOG_DIRS to that path");
        }
    }

    private void prepareDirectories(NodeConfig config) {
        List<Path> directories = new ArrayList<>(config.storage().logDirs());
        Path own = root.resolve("var/lib/flotilla/data");
        String origin = origins.getOrDefault(LOG_DIRS, "");
        if (holdsNode(own) && !directories.contains(own)) {
            problems.add(origin + own + " holds a node's data, but log.dirs is " + text(LOG_DIRS)
                    + ". To keep the data, remove Kafka's variables; to start empty, remove that volume");
            return;
        }
        if (!text(ServerKey.METADATA_LOG_DIR.key()).isEmpty()) {
            directories.add(config.quorum().metadataDir());
        }
        for (Path directory : directories) {
            if (KAFKA_FILES.stream().map(directory::resolve).anyMatch(Files::exists)) {
                problems.add(directory + " holds Kafka's logs, which Flotilla does not read. Use a new volume, and copy"
                        + " the topics with 'flotilla mirror'; see docs/start/migrating-from-kafka.md");
            } else if (!createWritable(directory)) {
                problems.add(directory + " is not writable. Give it to the container's user (9092 by default) with"
                        + " chown, or run the container as its owner");
            }
        }
    }

    private static boolean createWritable(Path directory) {
        try {
            return Files.isWritable(Files.isDirectory(directory) ? directory : Files.createDirectories(directory));
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean holdsNode(Path directory) {
        return Files.exists(directory.resolve(IDENTITY_FILE))
                || Files.exists(directory.resolve(NodeConfig.METADATA_FOLDER));
    }

    private void put(String key, String value, String origin) {
        entries.put(key, value);
        origins.put(key, origin);
    }

    private String text(String key) {
        return entries.getOrDefault(key, "").trim();
    }
}
