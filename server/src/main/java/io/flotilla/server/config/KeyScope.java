package io.flotilla.server.config;

import io.flotilla.model.image.BrokerConfigKey;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Whom a key of server.properties concerns. A key belongs to the cluster if a record, an offset, a permission or a
 * response would otherwise depend on which node leads or was asked.
 */
public enum KeyScope {
    /** Each node reads it from its own file: addresses, paths, key stores, secrets, threads, memory and timing. */
    NODE,
    /** The metadata holds one value for it, from feature level 17. */
    CLUSTER;

    private static final Map<ServerKey, BrokerConfigKey> COARSER_UNITS = Map.of(
            ServerKey.LOG_ROLL_HOURS, BrokerConfigKey.LOG_ROLL_MS,
            ServerKey.LOG_RETENTION_MINUTES, BrokerConfigKey.LOG_RETENTION_MS,
            ServerKey.LOG_RETENTION_HOURS, BrokerConfigKey.LOG_RETENTION_MS);

    private static final Set<ServerKey> NODE_KEYS = EnumSet.of(
            ServerKey.PROCESS_ROLES,
            ServerKey.NODE_ID,
            ServerKey.CLUSTER_ID,
            ServerKey.BROKER_RACK,
            ServerKey.LISTENERS,
            ServerKey.ADVERTISED_LISTENERS,
            ServerKey.HTTP_LISTENER,
            ServerKey.HTTP_API_ENABLE,
            ServerKey.HTTP_API_ALLOWED_HOSTS,
            ServerKey.HTTP_API_MAX_CONNECTIONS,
            ServerKey.SCHEMA_REGISTRY_LISTENER,
            ServerKey.LISTENER_SECURITY_PROTOCOL_MAP,
            ServerKey.SSL_KEYSTORE_LOCATION,
            ServerKey.SSL_KEYSTORE_TYPE,
            ServerKey.SSL_KEYSTORE_PASSWORD,
            ServerKey.SSL_KEY_PASSWORD,
            ServerKey.SSL_TRUSTSTORE_LOCATION,
            ServerKey.SSL_TRUSTSTORE_TYPE,
            ServerKey.SSL_TRUSTSTORE_PASSWORD,
            ServerKey.SSL_CIPHER_SUITES,
            ServerKey.SSL_CLIENT_AUTH,
            ServerKey.SSL_NODE_SUBJECT,
            ServerKey.SECURITY_MIGRATION_PHASE,
            ServerKey.SASL_ENABLED_MECHANISMS,
            ServerKey.SASL_CERTIFICATE_LOGIN_ENABLE,
            ServerKey.GSSAPI_SASL_JAAS_CONFIG,
            ServerKey.SASL_KERBEROS_SERVICE_NAME,
            ServerKey.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
            ServerKey.SASL_OAUTHBEARER_EXPECTED_ISSUER,
            ServerKey.SASL_OAUTHBEARER_EXPECTED_AUDIENCE,
            ServerKey.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS,
            ServerKey.NETWORK_MEMORY_MAX_BYTES,
            ServerKey.MAX_CONNECTIONS,
            ServerKey.MAX_CONNECTIONS_PER_IP,
            ServerKey.MAX_CONNECTIONS_PER_IP_OVERRIDES,
            ServerKey.CONNECTIONS_MAX_IDLE_MS,
            ServerKey.CONNECTIONS_MAX_REAUTH_MS,
            ServerKey.CONNECTIONS_MAX_STALL_MS,
            ServerKey.MIRROR_CREDENTIALS_DIR,
            ServerKey.KAFKA_FETCH_COMPRESSION_TYPE,
            ServerKey.FETCH_MAX_BYTES,
            ServerKey.MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS,
            ServerKey.CONTROLLER_QUORUM_VOTERS,
            ServerKey.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS,
            ServerKey.CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS,
            ServerKey.CONTROLLER_QUORUM_REJOIN_ENABLE,
            ServerKey.METADATA_LOG_DIR,
            ServerKey.METADATA_LOG_FREE_BYTES_MIN,
            ServerKey.LOG_DIRS,
            ServerKey.LOG_LOCAL_RETENTION_MS,
            ServerKey.LOG_LOCAL_RETENTION_BYTES,
            ServerKey.LOG_RETENTION_CHECK_INTERVAL_MS,
            ServerKey.LOG_SEGMENT_DELETE_DELAY_MS,
            ServerKey.LOG_FREE_BYTES_MIN,
            ServerKey.LOG_OPEN_FILES_MAX,
            ServerKey.LOG_CLEANER_THREADS,
            ServerKey.LOG_CLEANER_IO_MAX_BYTES_PER_SECOND,
            ServerKey.LOG_CLEANER_DEDUPE_BUFFER_SIZE,
            ServerKey.LOG_CLEANER_BACKOFF_MS,
            ServerKey.LOG_SCRUB_BYTES_PER_SECOND,
            ServerKey.LOG_SCRUB_INTERVAL_MS,
            ServerKey.LOG_INDEX_MEMORY_MAX_BYTES,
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
            ServerKey.BROKER_SESSION_TIMEOUT_MS,
            ServerKey.BROKER_PROBE_TIMEOUT_MS,
            ServerKey.BROKER_CLOCK_SKEW_MAX_MS,
            ServerKey.BROKER_CLOCK_SETTLE_MS,
            ServerKey.BROKER_HEARTBEAT_INTERVAL_MS,
            ServerKey.OFFSETS_RETENTION_CHECK_INTERVAL_MS,
            ServerKey.GROUP_COORDINATOR_MAX_GROUPS,
            ServerKey.GROUP_COORDINATOR_MEMBERS_MAX_BYTES,
            ServerKey.GROUP_COORDINATOR_OFFSETS_MAX_BYTES,
            ServerKey.SHARE_PARTITIONS_MAX_BYTES,
            ServerKey.TRANSACTION_COORDINATOR_MAX_BYTES,
            ServerKey.KV_HISTORY_MAX_BYTES,
            ServerKey.REMOTE_STORAGE_URI,
            ServerKey.REMOTE_STORAGE_ENDPOINT,
            ServerKey.REMOTE_STORAGE_PATH_STYLE_ACCESS,
            ServerKey.REMOTE_STORAGE_REGION,
            ServerKey.REMOTE_STORAGE_OBJECT_BYTES,
            ServerKey.REMOTE_LOG_MANAGER_TASK_INTERVAL_MS,
            ServerKey.REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND,
            ServerKey.REMOTE_STORAGE_SWEEP_INTERVAL_MS,
            ServerKey.REMOTE_STORAGE_CACHE_BYTES,
            ServerKey.REMOTE_STORAGE_SCRUB_BYTES_PER_SECOND,
            ServerKey.REMOTE_STORAGE_SCRUB_INTERVAL_MS,
            ServerKey.BACKUP_INTERVAL_MS,
            ServerKey.BACKUP_UPLOAD_MAX_BYTES_PER_SECOND,
            ServerKey.CONTROLLED_SHUTDOWN_ENABLE);

    /** Throws for a key with no scope or with both, which fails the build: the reference page lists every scope. */
    static KeyScope of(ServerKey key) {
        boolean cluster = clusterKey(key).isPresent();
        if (cluster == NODE_KEYS.contains(key)) {
            throw new IllegalStateException(
                    key.key() + " must be either in KeyScope.NODE_KEYS or a cluster key of BrokerConfigKey");
        }
        return cluster ? CLUSTER : NODE;
    }

    /** The key under which the metadata holds the value; empty for a key of the node. */
    static Optional<BrokerConfigKey> clusterKey(ServerKey key) {
        return Optional.ofNullable(COARSER_UNITS.get(key))
                .or(() -> BrokerConfigKey.named(key.key()))
                .filter(BrokerConfigKey::isClusterKey);
    }
}
