package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The value of process.roles, and the other keys that each role requires. The rules are Kafka's.
 *
 * @param broker hosts partitions and serves clients
 * @param controller votes in the metadata quorum
 */
record Roles(boolean broker, boolean controller) {
    /** Keys that only a broker reads. Topic defaults are not among them, because the controller applies those. */
    private static final List<ServerKey> BROKER_KEYS = List.of(
            ServerKey.BROKER_RACK,
            ServerKey.LOG_CLEANUP_POLICY,
            ServerKey.LOG_CLEANER_MIN_CLEANABLE_RATIO,
            ServerKey.LOG_CLEANER_MIN_COMPACTION_LAG_MS,
            ServerKey.LOG_CLEANER_MAX_COMPACTION_LAG_MS,
            ServerKey.LOG_CLEANER_DELETE_RETENTION_MS,
            ServerKey.GROUP_SHARE_RECORD_LOCK_DURATION_MS,
            ServerKey.GROUP_SHARE_PARTITION_MAX_RECORD_LOCKS,
            ServerKey.GROUP_SHARE_DELIVERY_COUNT_LIMIT,
            ServerKey.GROUP_SHARE_SESSION_TIMEOUT_MS,
            ServerKey.GROUP_SHARE_HEARTBEAT_INTERVAL_MS,
            ServerKey.ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE,
            ServerKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX,
            ServerKey.MAX_DECOMPRESSED_MESSAGE_BYTES,
            ServerKey.GROUP_COORDINATOR_MAX_GROUPS,
            ServerKey.GROUP_COORDINATOR_MEMBERS_MAX_BYTES,
            ServerKey.GROUP_COORDINATOR_OFFSETS_MAX_BYTES,
            ServerKey.LOG_SEGMENT_BYTES,
            ServerKey.LOG_MESSAGE_TIMESTAMP_TYPE,
            ServerKey.LOG_ROLL_MS,
            ServerKey.LOG_ROLL_HOURS,
            ServerKey.LOG_RETENTION_MS,
            ServerKey.LOG_RETENTION_MINUTES,
            ServerKey.LOG_RETENTION_HOURS,
            ServerKey.LOG_RETENTION_BYTES,
            ServerKey.LOG_LOCAL_RETENTION_MS,
            ServerKey.LOG_LOCAL_RETENTION_BYTES,
            ServerKey.LOG_RETENTION_CHECK_INTERVAL_MS,
            ServerKey.LOG_SEGMENT_DELETE_DELAY_MS,
            ServerKey.LOG_TRASH_RETENTION_MS,
            ServerKey.LOG_FREE_BYTES_MIN,
            ServerKey.LOG_OPEN_FILES_MAX,
            ServerKey.LOG_SCRUB_BYTES_PER_SECOND,
            ServerKey.LOG_SCRUB_INTERVAL_MS,
            ServerKey.LOG_INDEX_MEMORY_MAX_BYTES,
            ServerKey.PRODUCER_ID_EXPIRATION_MS,
            ServerKey.PRODUCER_STATE_MAX_BYTES,
            ServerKey.PRODUCER_STATE_MIN_IDLE_MS,
            ServerKey.NUM_PARTITION_LOOPS,
            ServerKey.NUM_NETWORK_THREADS,
            ServerKey.NUM_IO_THREADS,
            ServerKey.BACKGROUND_THREADS,
            ServerKey.GROUP_COORDINATOR_THREADS,
            ServerKey.NUM_RECOVERY_THREADS_PER_DATA_DIR,
            ServerKey.REPLICA_LAG_TIME_MAX_MS,
            ServerKey.REPLICA_FETCH_MAX_BYTES,
            ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES,
            ServerKey.NUM_REPLICA_FETCHERS,
            ServerKey.REPLICA_SELECTOR_CLASS,
            ServerKey.BROKER_CLOCK_SKEW_MAX_MS,
            ServerKey.BROKER_CLOCK_SETTLE_MS,
            ServerKey.BROKER_HEARTBEAT_INTERVAL_MS,
            ServerKey.CONTROLLED_SHUTDOWN_ENABLE);

    private static final List<ServerKey> CONTROLLER_KEYS = List.of(
            ServerKey.DEFAULT_REPLICATION_FACTOR,
            ServerKey.LOG_DURABILITY,
            ServerKey.MIN_INSYNC_REPLICAS,
            ServerKey.UNCLEAN_LEADER_ELECTION_ENABLE,
            ServerKey.MAX_BROKER_PARTITIONS,
            ServerKey.MAX_PARTITIONS,
            ServerKey.METADATA_LOG_DIR,
            ServerKey.METADATA_LOG_FREE_BYTES_MIN,
            ServerKey.CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS,
            ServerKey.CONTROLLER_QUORUM_REJOIN_ENABLE,
            ServerKey.AUTO_BALANCE_ENABLE,
            ServerKey.AUTO_BALANCE_BROKER_TIMEOUT_MS,
            ServerKey.AUTO_BALANCE_MAX_MOVES,
            ServerKey.AUTO_LEADER_REBALANCE_ENABLE,
            ServerKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS,
            ServerKey.LEADER_IMBALANCE_PER_BROKER_PERCENTAGE);

    static Roles of(ServerProperties properties) {
        List<String> names = Arrays.stream(
                        properties.text(ServerKey.PROCESS_ROLES).split(",", -1))
                .map(String::trim)
                .toList();
        return new Roles(names.contains("broker"), names.contains("controller"));
    }

    /** One problem for each key that is missing or not allowed with these roles. */
    List<String> defects(int nodeId, Set<Integer> voters, ServerProperties properties) {
        List<String> defects = new ArrayList<>();
        if (!properties.isValid(ServerKey.PROCESS_ROLES)) {
            return defects;
        }
        boolean bootstrap = properties.hasValue(ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS);
        if (controller && !properties.hasValue(ServerKey.CONTROLLER_QUORUM_VOTERS) && !bootstrap) {
            defects.add("controller.quorum.voters is not set: list the voters, including this controller, or"
                    + " set controller.quorum.bootstrap.servers to join an existing quorum");
        } else if (controller
                && properties.isValid(ServerKey.NODE_ID)
                && !voters.isEmpty()
                && !voters.contains(nodeId)) {
            defects.add("node.id=" + nodeId + " has the controller role but is not among controller.quorum.voters "
                    + voters + "; add it, or remove the role");
        } else if (!controller && voters.contains(nodeId)) {
            defects.add("node.id=" + nodeId + " is among controller.quorum.voters " + voters
                    + " but lacks the controller role; add the role, or give the broker a different node.id");
        }
        if (broker && !bootstrap) {
            defects.add("controller.quorum.bootstrap.servers is not set: a broker needs it to find the controllers");
        }
        boolean logDirs = properties.hasValue(ServerKey.LOG_DIRS);
        if (broker && !logDirs) {
            defects.add("log.dirs is not set: a broker needs it to store partition logs");
        } else if (!logDirs && !properties.hasValue(ServerKey.METADATA_LOG_DIR)) {
            defects.add("neither metadata.log.dir nor log.dirs is set: a controller needs one to store the"
                    + " metadata log");
        }
        return defects;
    }

    /**
     * Warnings, such as for a key without effect on these roles. Such keys are legal so that nodes can share a file.
     */
    List<String> remarks(ServerProperties properties) {
        List<String> remarks = new ArrayList<>(withoutEffect(properties));
        if (!controller && properties.isGiven(ServerKey.NUM_PARTITIONS)) {
            remarks.add("num.partitions on a node that is only a broker applies only to automatically created topics,"
                    + " and only if the cluster sets none; set it on the controllers");
        }
        boolean several = properties.text(ServerKey.CONTROLLER_QUORUM_VOTERS).contains(",");
        if (controller
                && several
                && properties
                        .text(ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS)
                        .isBlank()) {
            remarks.add("controller.quorum.bootstrap.servers is not set: if this controller loses its disk it cannot"
                    + " ask the others whether it has voted before");
        }
        Collection<Endpoint> voters = VoterList.parse(properties.text(ServerKey.CONTROLLER_QUORUM_VOTERS))
                .values();
        if (Set.copyOf(voters).size() < voters.size()) {
            remarks.add("controller.quorum.voters lists one host:port for two voters; only one of them can bind it");
        }
        remarks.addAll(ReplicationFactors.warnings(properties));
        if (broker) {
            remarks.addAll(
                    ThreadsConfig.remarks(properties, Runtime.getRuntime().availableProcessors()));
        }
        return remarks;
    }

    private List<String> withoutEffect(ServerProperties properties) {
        String role = broker ? "broker" : "controller";
        return broker && controller
                ? List.of()
                : (broker ? CONTROLLER_KEYS : BROKER_KEYS)
                        .stream()
                                .filter(properties::isGiven)
                                .map(key -> key.key() + " has no effect on a node that is only a " + role)
                                .toList();
    }
}
