package io.flotilla.server.config;

import io.flotilla.broker.membership.clock.BrokerClock;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.Durability;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.input.ErrorMessages;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's validated configuration.
 *
 * @param broker whether the node hosts partitions
 * @param controller whether it votes in the metadata quorum
 * @param settings every key with its effective value
 * @param remarks warnings about settings that are legal but probably unintended, one sentence each
 */
public record NodeConfig(
        int nodeId,
        String clusterId,
        boolean broker,
        boolean controller,
        Optional<String> rack,
        Listeners listeners,
        NetworkConfig network,
        ThreadsConfig threads,
        KafkaConfig kafka,
        HttpApiConfig httpApi,
        SecurityConfig security,
        Quorum quorum,
        Storage storage,
        Replication replication,
        BrokerClock.Settings clock,
        TopicDefaults topicDefaults,
        Balancing balancing,
        Groups groups,
        Transactions transactions,
        KvConfig kv,
        Optional<RemoteConfig> remote,
        List<Setting> settings,
        List<String> remarks) {
    /** The name of the Raft listener, which a controller that joins an existing quorum must configure. */
    public static final String RAFT_LISTENER = BrokerRegistration.RAFT_LISTENER;

    static final String RACK_AWARE_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    /** Kafka's default, with which its files may have a heartbeat interval above our default session timeout. */
    private static final int KAFKA_SESSION_TIMEOUT_MS = 9_000;

    private static final int PROBE_TIMEOUT_MS_MIN = 200;
    private static final String HIDDEN = "[hidden]";
    public static final String METADATA_FOLDER = "__metadata";

    /**
     * The node's bound and advertised endpoints.
     *
     * @param bound by listener name
     * @param advertised by listener name; includes every bound listener
     * @param http empty if the HTTP listener is disabled
     * @param registry empty unless the node is a broker, and the schema registry has a listener of its own
     */
    public record Listeners(
            Map<String, Endpoint> bound,
            Map<String, Endpoint> advertised,
            Optional<Endpoint> http,
            Optional<Endpoint> registry) {
        public Endpoint bound(String name) {
            return Optional.ofNullable(bound.get(name)).orElseThrow();
        }

        /** The client listeners, the default one first. */
        public List<ClientListener> clients() {
            return ListenerList.clients(bound);
        }

        /** What a broker registers. Controllers require CLIENT, so the default listener has that name too. */
        public Map<String, Endpoint> registered() {
            Map<String, Endpoint> registered = new TreeMap<>(advertised);
            registered.put(
                    BrokerRegistration.CLIENT_LISTENER,
                    Objects.requireNonNull(advertised.get(clients().get(0).name())));
            return registered;
        }
    }

    /**
     * The settings of the metadata quorum.
     *
     * @param voters the initial voters' Raft endpoints by node id; empty on a controller that joins an existing quorum
     * @param controllers the controllers' INTERNAL listeners
     * @param electionTimeoutMs minimum time without a leader's heartbeat before a voter starts an election
     * @param metadataDir where a voter stores the metadata log
     * @param freeBytesMin with less free space in metadataDir, requests that create metadata are rejected
     * @param rejoin whether an initial voter without storage replaces itself in the quorum
     */
    public record Quorum(
            Map<Integer, Endpoint> voters,
            List<Endpoint> controllers,
            int electionTimeoutMs,
            Path metadataDir,
            long freeBytesMin,
            boolean rejoin) {
        /** The Raft endpoint of a voter; throws NoSuchElementException for any other node. */
        public Endpoint voter(int nodeId) {
            return Optional.ofNullable(voters.get(nodeId)).orElseThrow();
        }
    }

    /**
     * The settings of the partition logs and their threads.
     *
     * @param recoveryThreads per directory, for recovery at startup and fsyncs at shutdown
     * @param freeBytesMin with less free space, a directory rejects new records; 0 disables the check
     * @param openFilesMax open files across all directories; 0 derives it from the descriptor limit
     */
    public record Storage(
            List<Path> logDirs,
            LogDefaults logs,
            LogMemory memory,
            int recoveryThreads,
            long freeBytesMin,
            int openFilesMax,
            Scrub scrub,
            CleanerConfig cleaner) {}

    /**
     * The scrubbing of each log directory.
     *
     * @param bytesPerSecond 0 disables scrubbing
     * @param intervalMs between the end of one pass and the start of the next
     * @param scales the rate is not configured, and rises with the directory's size
     */
    public record Scrub(int bytesPerSecond, int intervalMs, boolean scales) {}

    /**
     * The settings of broker liveness and replication.
     *
     * @param probeTimeoutMs below the session timeout; 0 if only that applies
     * @param fetchBytesMax of one partition, in one response to this broker
     * @param windowBytes what one leader may have in flight to this broker
     */
    public record Replication(
            int replicaLagTimeMaxMs,
            int sessionTimeoutMs,
            int probeTimeoutMs,
            int heartbeatIntervalMs,
            boolean controlledShutdown,
            boolean followerFetching,
            int fetchBytesMax,
            int windowBytes) {}

    /**
     * A key and its value.
     *
     * @param given whether the file, the command line or the environment sets it
     */
    public record Setting(String key, String value, boolean given) {}

    /** When the active controller moves leaderships back to the preferred leaders; an unset interval is 0. */
    public record Balancing(boolean enabled, int intervalSeconds, int imbalancePercentMax) {}

    /** The defaults for a new topic; replicationFactor 0 means min(3, brokers). */
    public record TopicDefaults(int partitions, int replicationFactor, Map<String, String> configs) {}

    /**
     * The endpoint that Raft binds: the RAFT listener, or else this node's entry in controller.quorum.voters. That
     * entry's host becomes a wildcard if INTERNAL's is one, because a host may resolve its own name to loopback.
     */
    public Endpoint raftListener() {
        Endpoint named = listeners.bound().get(RAFT_LISTENER);
        if (named != null) {
            return named;
        }
        Endpoint internal = listeners.bound(BrokerRegistration.INTERNAL_LISTENER);
        return ListenerPorts.defaultRaftListener(internal, quorum.voter(nodeId));
    }

    /** Whether this controller waits to be added to an existing quorum instead of bootstrapping one. */
    public boolean joinsQuorum() {
        return controller && quorum.voters().isEmpty();
    }

    /** Where the other voters reach the Raft port of this controller. */
    public Endpoint raftEndpoint() {
        return joinsQuorum()
                ? Optional.ofNullable(listeners.advertised().get(RAFT_LISTENER)).orElseThrow()
                : quorum.voter(nodeId);
    }

    /** Reads a node's configuration; throws ConfigException with all of its problems. */
    public static NodeConfig load(Path file, Map<String, String> environment) throws ConfigException {
        return load(file, Map.of(), environment);
    }

    /** As {@link #load(Path, Map)}, with overrides from the command line. */
    public static NodeConfig load(Path file, Map<String, String> overrides, Map<String, String> environment)
            throws ConfigException {
        NodeConfig config = of(file.toString(), ServerProperties.load(file, overrides, environment));
        JaasUsers.refuse(file.toString(), config, environment);
        return config;
    }

    /** As {@link #load}, from properties whose individual values are already validated. */
    public static NodeConfig of(String source, ServerProperties properties) throws ConfigException {
        List<String> problems = new ArrayList<>();
        int nodeId = properties.isValid(ServerKey.NODE_ID) ? properties.number(ServerKey.NODE_ID) : -1;
        Roles roles = Roles.of(properties);
        Map<Integer, Endpoint> voters = VoterList.parse(properties.text(ServerKey.CONTROLLER_QUORUM_VOTERS));
        problems.addAll(roles.defects(nodeId, voters.keySet(), properties));
        Listeners listeners = listeners(properties, roles, voters.get(nodeId), problems);
        if (properties.isValid(ServerKey.PROCESS_ROLES, ServerKey.LISTENERS, ServerKey.CONTROLLER_QUORUM_VOTERS)) {
            raftListener(listeners, roles, voters.isEmpty(), problems);
        }
        List<Path> logDirs = logDirs(properties, problems);
        timing(properties, problems);
        Groups.check(properties, problems);
        RemoteConfig.check(properties, problems);
        NetworkConfig.check(properties, problems);
        SecurityConfig security = SecurityConfig.of(properties, listeners);
        security.check(properties, problems);
        List<String> all = properties.problemsWith(problems);
        if (!all.isEmpty()) {
            throw new ConfigException(source, all, properties.warnings());
        }
        String rack = properties.text(ServerKey.BROKER_RACK);
        return new NodeConfig(
                nodeId,
                properties.text(ServerKey.CLUSTER_ID),
                roles.broker(),
                roles.controller(),
                rack.isBlank() ? Optional.empty() : Optional.of(rack),
                listeners,
                NetworkConfig.of(properties),
                ThreadsConfig.of(properties),
                KafkaConfig.of(properties),
                HttpApiConfig.of(properties, listeners),
                security,
                new Quorum(
                        voters,
                        EndpointList.parse(properties.text(ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS)),
                        properties.number(ServerKey.CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS),
                        metadataDir(properties, logDirs),
                        properties.number(ServerKey.METADATA_LOG_FREE_BYTES_MIN),
                        properties.flag(ServerKey.CONTROLLER_QUORUM_REJOIN_ENABLE)),
                storage(properties, logDirs),
                replication(properties),
                new BrokerClock.Settings(
                        properties.number(ServerKey.BROKER_CLOCK_SKEW_MAX_MS),
                        properties.number(ServerKey.BROKER_CLOCK_SETTLE_MS)),
                topicDefaults(properties),
                balancing(properties),
                Groups.of(properties),
                Transactions.of(properties),
                KvConfig.of(properties),
                RemoteConfig.of(properties),
                settings(properties),
                remarks(properties, roles));
    }

    private static Balancing balancing(ServerProperties properties) {
        return new Balancing(
                properties.flag(ServerKey.AUTO_LEADER_REBALANCE_ENABLE),
                properties.isGiven(ServerKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS)
                        ? properties.number(ServerKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS)
                        : 0,
                properties.number(ServerKey.LEADER_IMBALANCE_PER_BROKER_PERCENTAGE));
    }

    private static Replication replication(ServerProperties properties) {
        return new Replication(
                properties.number(ServerKey.REPLICA_LAG_TIME_MAX_MS),
                properties.number(ServerKey.BROKER_SESSION_TIMEOUT_MS),
                probeTimeoutMs(properties),
                Math.min(
                        properties.number(ServerKey.BROKER_HEARTBEAT_INTERVAL_MS),
                        properties.number(ServerKey.BROKER_SESSION_TIMEOUT_MS) / 2),
                properties.flag(ServerKey.CONTROLLED_SHUTDOWN_ENABLE),
                !properties.text(ServerKey.REPLICA_SELECTOR_CLASS).isEmpty(),
                Math.min(
                        properties.number(ServerKey.REPLICA_FETCH_MAX_BYTES),
                        properties.number(ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES)),
                (int) Math.min(
                        Integer.MAX_VALUE,
                        properties.number(ServerKey.NUM_REPLICA_FETCHERS)
                                * properties.longNumber(ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES)));
    }

    private static List<Setting> settings(ServerProperties properties) {
        List<Setting> settings = new ArrayList<>();
        for (ServerKey key : ServerKey.values()) {
            settings.add(new Setting(
                    key.key(),
                    key.isSecret() && properties.hasValue(key) ? HIDDEN : properties.text(key),
                    properties.isGiven(key)));
        }
        properties
                .listenerValues()
                .forEach((key, value) ->
                        settings.add(new Setting(key.name(), key.key().isSecret() ? HIDDEN : value, true)));
        return List.copyOf(settings);
    }

    private static Storage storage(ServerProperties properties, List<Path> logDirs) {
        return new Storage(
                logDirs,
                LogDefaults.of(properties),
                LogMemory.of(properties),
                properties.number(ServerKey.NUM_RECOVERY_THREADS_PER_DATA_DIR),
                properties.longNumber(ServerKey.LOG_FREE_BYTES_MIN),
                properties.number(ServerKey.LOG_OPEN_FILES_MAX),
                new Scrub(
                        properties.number(ServerKey.LOG_SCRUB_BYTES_PER_SECOND),
                        properties.number(ServerKey.LOG_SCRUB_INTERVAL_MS),
                        !properties.isGiven(ServerKey.LOG_SCRUB_BYTES_PER_SECOND)),
                CleanerConfig.of(properties));
    }

    private static List<String> remarks(ServerProperties properties, Roles roles) {
        return Stream.concat(properties.warnings().stream(), roles.remarks(properties).stream())
                .toList();
    }

    private static List<Path> logDirs(ServerProperties properties, List<String> problems) {
        List<Path> logDirs =
                list(properties, ServerKey.LOG_DIRS).stream().map(Path::of).toList();
        String text = ErrorMessages.excerpt(properties.text(ServerKey.LOG_DIRS));
        if (logDirs.stream().distinct().count() < logDirs.size()) {
            problems.add("log.dirs=" + text + ": a directory is listed twice");
        } else if (logDirs.isEmpty() && !text.isEmpty()) {
            problems.add("log.dirs=" + text + " must list at least one directory");
        }
        return logDirs;
    }

    /**
     * By default the metadata stays where it is, so that log.dirs can be extended and reordered. If only a directory
     * that cannot be examined may have it, the start fails there, instead of formatting another.
     */
    private static Path metadataDir(ServerProperties properties, List<Path> logDirs) {
        String given = properties.text(ServerKey.METADATA_LOG_DIR);
        if (!given.isBlank()) {
            return Path.of(given);
        }
        List<Path> folders = logDirs.stream()
                .map(directory -> directory.resolve(METADATA_FOLDER))
                .toList();
        return Stream.concat(
                        folders.stream().filter(folder -> Files.exists(folder.resolve("meta.properties"))),
                        folders.stream().filter(folder -> StrictFiles.mayExist(folder.resolve("meta.properties"))))
                .findFirst()
                .orElse(folders.getFirst());
    }

    /** A configured session timeout states which pauses to tolerate, so the default does not undercut it. */
    private static int probeTimeoutMs(ServerProperties properties) {
        return properties.isGiven(ServerKey.BROKER_SESSION_TIMEOUT_MS)
                        && !properties.isGiven(ServerKey.BROKER_PROBE_TIMEOUT_MS)
                ? 0
                : properties.number(ServerKey.BROKER_PROBE_TIMEOUT_MS);
    }

    private static void timing(ServerProperties properties, List<String> problems) {
        int session = properties.number(ServerKey.BROKER_SESSION_TIMEOUT_MS);
        int heartbeat = properties.number(ServerKey.BROKER_HEARTBEAT_INTERVAL_MS);
        int limit = properties.isGiven(ServerKey.BROKER_SESSION_TIMEOUT_MS) ? session : KAFKA_SESSION_TIMEOUT_MS;
        if (properties.isValid(ServerKey.BROKER_SESSION_TIMEOUT_MS, ServerKey.BROKER_HEARTBEAT_INTERVAL_MS)
                && properties.isGiven(ServerKey.BROKER_HEARTBEAT_INTERVAL_MS)
                && heartbeat >= limit) {
            problems.add("broker.heartbeat.interval.ms=" + heartbeat + " must be less than "
                    + "broker.session.timeout.ms=" + session + ", or a healthy broker could be fenced");
        }
        int probe = probeTimeoutMs(properties);
        if (properties.isValid(ServerKey.BROKER_SESSION_TIMEOUT_MS, ServerKey.BROKER_PROBE_TIMEOUT_MS)
                && probe != 0
                && (probe < PROBE_TIMEOUT_MS_MIN || probe >= session)) {
            problems.add("broker.probe.timeout.ms=" + probe + " must be at least " + PROBE_TIMEOUT_MS_MIN
                    + " and below broker.session.timeout.ms=" + session + ", or 0 to disable it");
        }
    }

    /** @param voter this node's entry in controller.quorum.voters; null unless it is an initial voter */
    private static Listeners listeners(
            ServerProperties properties, Roles roles, @Nullable Endpoint voter, List<String> problems) {
        Map<String, Endpoint> bound = ListenerList.parse(properties.text(ServerKey.LISTENERS));
        Map<String, Endpoint> advertised = new TreeMap<>(bound);
        if (!properties.isValid(ServerKey.LISTENERS)) {
            return new Listeners(bound, advertised, Optional.empty(), Optional.empty());
        }
        ListenerList.parse(properties.text(ServerKey.ADVERTISED_LISTENERS)).forEach((name, endpoint) -> {
            if (advertised.put(name, endpoint) == null) {
                problems.add("advertised.listeners contains " + name + ", which is not in listeners");
            }
        });
        if (!bound.containsKey(BrokerRegistration.INTERNAL_LISTENER)) {
            problems.add("listeners needs INTERNAL://host:port for traffic between brokers and controllers;"
                    + " a Kafka file needs controller.listener.names");
        }
        List<String> clients =
                ListenerList.clients(bound).stream().map(ClientListener::name).toList();
        if (properties.isValid(ServerKey.PROCESS_ROLES) && roles.broker() && clients.isEmpty()) {
            problems.add("listeners needs CLIENT://host:port on a broker, for client connections");
        }
        if (!roles.broker() && properties.isGiven(ServerKey.LISTENERS) && !clients.isEmpty()) {
            problems.add(
                    "listeners contains a client listener on a controller-only node, which serves no clients; remove "
                            + String.join(" and ", clients));
        }
        advertised.forEach((name, endpoint) -> {
            if (endpoint.isWildcard() && properties.isValid(ServerKey.ADVERTISED_LISTENERS)) {
                String key = endpoint.equals(bound.get(name)) ? "listeners" : "advertised.listeners";
                problems.add(key + ": cannot connect to wildcard address " + name + "://" + endpoint
                        + "; set advertised.listeners to a host that clients and other nodes can reach");
            }
        });
        Map<String, Endpoint> own = ListenerPorts.check(bound, roles, voter, problems);
        Optional<Endpoint> http = properties.isValid(ServerKey.HTTP_LISTENER)
                ? HttpAddress.of(properties.text(ServerKey.HTTP_LISTENER), own, problems)
                : Optional.empty();
        Optional<Endpoint> registry = roles.broker() && properties.isValid(ServerKey.SCHEMA_REGISTRY_LISTENER)
                ? HttpAddress.ofRegistry(
                        properties.text(ServerKey.SCHEMA_REGISTRY_LISTENER),
                        Stream.concat(own.values().stream(), http.stream()),
                        problems)
                : Optional.empty();
        return new Listeners(bound, advertised, http, registry);
    }

    private static void raftListener(Listeners listeners, Roles roles, boolean joins, List<String> problems) {
        boolean named = listeners.bound().containsKey(RAFT_LISTENER);
        if (roles.controller() && joins && !named) {
            problems.add("listeners needs RAFT://host:port on a controller that joins a quorum (one without"
                    + " controller.quorum.voters), for connections from the other voters");
        }
        if (!roles.controller() && named) {
            problems.add("listeners contains RAFT on a node that is not a controller; remove RAFT");
        }
    }

    private static TopicDefaults topicDefaults(ServerProperties properties) {
        Durability durability = Durability.ofConfigValue(properties.text(ServerKey.LOG_DURABILITY))
                .orElseThrow();
        return new TopicDefaults(
                properties.number(ServerKey.NUM_PARTITIONS),
                properties.number(ServerKey.DEFAULT_REPLICATION_FACTOR),
                Map.of(
                        "durability", durability.configValue(),
                        "min.insync.replicas", properties.text(ServerKey.MIN_INSYNC_REPLICAS),
                        "max.message.bytes", properties.text(ServerKey.MESSAGE_MAX_BYTES),
                        "unclean.leader.election.enable", properties.text(ServerKey.UNCLEAN_LEADER_ELECTION_ENABLE)));
    }

    private static List<String> list(ServerProperties properties, ServerKey key) {
        return Arrays.stream(properties.text(key).split(",", -1))
                .map(String::trim)
                .filter(part -> !part.isEmpty())
                .toList();
    }
}
