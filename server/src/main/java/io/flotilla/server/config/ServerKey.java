package io.flotilla.server.config;

import io.flotilla.client.internal.security.CipherSuites;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Every key of server.properties with its default, its check, and one line of documentation. */
public enum ServerKey {
    PROCESS_ROLES(
            "process.roles",
            "broker,controller",
            ValueCheck.listOf("broker", "controller"),
            "roles of this node: broker, controller or both"),
    NODE_ID("node.id", null, ValueCheck.between(0, Integer.MAX_VALUE), "id of this node, unique in the cluster"),
    CLUSTER_ID(
            "cluster.id", null, ValueCheck.pattern("[A-Za-z0-9_-]{1,64}"), "id of the cluster, the same on every node"),
    BROKER_RACK("broker.rack", "", ValueCheck.any(), "failure domain; replicas are spread over racks"),
    LISTENERS(
            "listeners",
            "CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9093",
            ListenerList::defect,
            "addresses to bind, as NAME://host:port: INTERNAL, RAFT on a controller that joins a quorum, and up to 16 "
                    + "client listeners with any other names"),
    ADVERTISED_LISTENERS(
            "advertised.listeners",
            "",
            ListenerList::defect,
            "addresses advertised to clients and other nodes; defaults to listeners"),
    HTTP_LISTENER(
            "http.listener",
            "",
            HttpAddress::defect,
            "host:port for /metrics, /health/live, /health/ready and the HTTP API, or none; defaults to the INTERNAL "
                    + "host and its port + 2 (usually 9095)"),
    HTTP_API_ENABLE(
            "http.api.enable",
            "false",
            ValueCheck.oneOf("true", "false"),
            "serve the JSON API and the web console on a broker's http.listener"),
    HTTP_API_ALLOWED_HOSTS(
            "http.api.allowed.hosts",
            "",
            HttpApiConfig::hostsDefect,
            "comma-separated names that the HTTP API accepts in a Host header, besides the node's own"),
    HTTP_API_MAX_CONNECTIONS(
            "http.api.max.connections",
            "256",
            ValueCheck.between(2, 100_000),
            "maximum HTTP API connections; three quarters may be event streams or waiting receive requests"),
    SCHEMA_REGISTRY_LISTENER(
            "schema.registry.listener",
            "none",
            HttpAddress::defect,
            "host:port at which a broker serves only the schema registry's REST API, also without http.api.enable; it "
                    + "has the security and the limits of http.listener"),
    LISTENER_SECURITY_PROTOCOL_MAP(
            "listener.security.protocol.map",
            "",
            SecurityConfig::protocolsDefect,
            "NAME:PROTOCOL,... for the client listeners and HTTP (PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL) and "
                    + "INTERNAL (PLAINTEXT or SSL); HTTP defaults to the protocol of the default client listener, and "
                    + "Raft uses that of INTERNAL"),
    SSL_KEYSTORE_LOCATION(
            "ssl.keystore.location",
            "",
            ValueCheck.path(),
            "file with this node's private key and certificate chain; reloaded when it changes"),
    SSL_KEYSTORE_TYPE("ssl.keystore.type", "JKS", ValueCheck.pattern("(?i)PEM|PKCS12|JKS"), "PEM, PKCS12 or JKS"),
    SSL_KEYSTORE_PASSWORD("ssl.keystore.password", "", ValueCheck.any(), "password of a PKCS12 or JKS key store"),
    SSL_KEY_PASSWORD("ssl.key.password", "", ValueCheck.any(), "password of the private key, if it has its own"),
    SSL_TRUSTSTORE_LOCATION(
            "ssl.truststore.location",
            "",
            ValueCheck.path(),
            "file with the CAs of nodes and clients; reloaded when it changes"),
    SSL_TRUSTSTORE_TYPE("ssl.truststore.type", "JKS", ValueCheck.pattern("(?i)PEM|PKCS12|JKS"), "PEM, PKCS12 or JKS"),
    SSL_TRUSTSTORE_PASSWORD("ssl.truststore.password", "", ValueCheck.any(), "password of a PKCS12 or JKS trust store"),
    SSL_CIPHER_SUITES(
            CipherSuites.KEY,
            "",
            CipherSuites::defect,
            "the only TLS cipher suites to allow; a list selects the JDK's TLS instead of BoringSSL"),
    SSL_CLIENT_AUTH(
            "ssl.client.auth",
            "none",
            ValueCheck.oneOf("none", "requested", "required"),
            "whether clients authenticate with certificates: none, requested or required"),
    SSL_PRINCIPAL_MAPPING_RULES(
            "ssl.principal.mapping.rules",
            "DEFAULT",
            ValueCheck.notBlank().and(SecurityConfig::subjectRulesDefect),
            "rules that derive a user name from a client certificate's subject"),
    SSL_NODE_SUBJECT(
            "ssl.node.subject",
            "OU=flotilla-node",
            SecurityConfig::subjectDefect,
            "attributes that the subject of every node's certificate has, and no client's"),
    SECURITY_MIGRATION_PHASE(
            "security.migration.phase",
            "none",
            ValueCheck.oneOf("none", "prepare", "switch"),
            "while a cluster moves to TLS, listeners also accept plaintext; nodes connect in plaintext with "
                    + "prepare, and with TLS with switch"),
    SASL_ENABLED_MECHANISMS(
            "sasl.enabled.mechanisms",
            "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN,OAUTHBEARER",
            ValueCheck.listOf("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER", "GSSAPI"),
            "mechanisms of a SASL listener; OAUTHBEARER also needs a JWKS, and GSSAPI a keytab;"
                    + " unless this is set, SASL_PLAINTEXT has only SCRAM"),
    SASL_CERTIFICATE_LOGIN_ENABLE(
            "sasl.certificate.login.enable",
            "true",
            ValueCheck.oneOf("true", "false"),
            "whether a client certificate can take the place of a password or token on a SASL_SSL listener; "
                    + "false by default in a Kafka file"),
    GSSAPI_SASL_JAAS_CONFIG(
            "gssapi.sasl.jaas.config",
            "",
            SecurityConfig::jaasDefect,
            "a Krb5LoginModule with keyTab and principal; overrides the JAAS file"),
    SASL_KERBEROS_SERVICE_NAME(
            "sasl.kerberos.service.name",
            "",
            ValueCheck.any(),
            "unused: the broker's Kerberos principal names the service"),
    SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES(
            "sasl.kerberos.principal.to.local.rules",
            "DEFAULT",
            SecurityConfig::kerberosRulesDefect,
            "rules that derive a user name from a Kerberos principal"),
    SASL_OAUTHBEARER_JWKS_ENDPOINT_URL(
            "sasl.oauthbearer.jwks.endpoint.url",
            "",
            ValueCheck.pattern("|(https|file):/\\S+"),
            "https: or file: URL of the keys that sign tokens"),
    SASL_OAUTHBEARER_EXPECTED_ISSUER(
            "sasl.oauthbearer.expected.issuer",
            "",
            ValueCheck.any(),
            "the iss claim of valid tokens; required with a JWKS"),
    SASL_OAUTHBEARER_EXPECTED_AUDIENCE(
            "sasl.oauthbearer.expected.audience",
            "",
            ValueCheck.any(),
            "comma-separated values, of which the aud claim must have one; required with a JWKS"),
    SASL_OAUTHBEARER_SUB_CLAIM_NAME(
            "sasl.oauthbearer.sub.claim.name", "sub", ValueCheck.notBlank(), "the claim that names the user"),
    SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS(
            "sasl.oauthbearer.clock.skew.seconds",
            "30",
            ValueCheck.between(0, 3_600),
            "how long a token is accepted before its start and after its expiry"),
    AUTHORIZER_CLASS_NAME(
            "authorizer.class.name",
            "",
            ValueCheck.oneOf("", SecurityConfig.AUTHORIZER, BrokerConfigKey.ZOOKEEPER_AUTHORIZER),
            SecurityConfig.AUTHORIZER + " enforces ACLs; empty allows everything"),
    SUPER_USERS(
            "super.users",
            "",
            ValueCheck.pattern("(\\s*User:[^;]+;?)*+"),
            "principals that need no ACLs, separated by semicolons"),
    ALLOW_EVERYONE_IF_NO_ACL_FOUND(
            "allow.everyone.if.no.acl.found",
            "false",
            ValueCheck.oneOf("true", "false"),
            "whether every client may use a resource that has no ACL"),
    NETWORK_MEMORY_MAX_BYTES(
            "network.memory.max.bytes",
            "",
            ValueCheck.between(NetworkConfig.MEMORY_BYTES_MIN, Long.MAX_VALUE),
            "memory for the requests and responses of all clients; by default a quarter of the heap or of the direct"
                    + " memory, whichever is smaller"),
    MAX_CONNECTIONS(
            "max.connections",
            "",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "maximum client connections, beyond which Kafka clients wait and gRPC calls fail;"
                    + " defaults to a quarter of ulimit "
                    + "-n, capped at 64 per MiB of network.memory.max.bytes and 16 per MiB of heap"),
    MAX_CONNECTIONS_PER_IP(
            "max.connections.per.ip",
            "2147483647",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "maximum client connections per IP address, beyond which new ones are closed"),
    MAX_CONNECTIONS_PER_IP_OVERRIDES(
            BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES, "HOST:COUNT,... for single addresses"),
    CONNECTIONS_MAX_IDLE_MS(
            "connections.max.idle.ms",
            "600000",
            ValueCheck.positiveOrUnlimited(Long.MAX_VALUE),
            "idle time after which a client connection with no request is closed; -1 for never"),
    CONNECTIONS_MAX_REAUTH_MS(
            "connections.max.reauth.ms",
            "0",
            ValueCheck.between(0, Long.MAX_VALUE),
            "time after which a Kafka client must repeat its SASL login; 0 for only when its token expires"),
    CONNECTIONS_MAX_STALL_MS(
            "connections.max.stall.ms",
            "10000",
            ValueCheck.between(100, Integer.MAX_VALUE),
            "under memory pressure, a client that stops reading responses or sending a request for "
                    + "this long is disconnected"),
    MIRROR_CREDENTIALS_DIR(
            "mirror.credentials.dir",
            "",
            ValueCheck.any(),
            "directory of Kafka client .properties files, read at each connect; a mirror uses the one whose"
                    + " bootstrap.servers lists all of its own, or else plaintext"),
    KAFKA_FETCH_COMPRESSION_TYPE(
            "kafka.fetch.compression.type",
            "uncompressed",
            ValueCheck.oneOf("uncompressed", "producer"),
            "how Kafka consumers receive compressed batches that the broker converts, such as those of Produce stubs;"
                    + " producer compresses them again with their codec, which saves bandwidth and costs CPU"),
    FETCH_MAX_BYTES(
            "fetch.max.bytes",
            "57671680",
            ValueCheck.between(1024, Integer.MAX_VALUE),
            "maximum bytes of records in a Kafka fetch response; the first batch may exceed it"),
    MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS(
            "max.incremental.fetch.session.cache.slots",
            "1000",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "maximum fetch sessions of Kafka consumers; without one, every fetch names all its partitions"),
    CONTROLLER_QUORUM_VOTERS(
            "controller.quorum.voters",
            "",
            VoterList::defect,
            "initial Raft voters: id@host:port,... (usually port 9094); if unset, a controller waits "
                    + "to be added to the quorum"),
    CONTROLLER_QUORUM_BOOTSTRAP_SERVERS(
            "controller.quorum.bootstrap.servers",
            "",
            EndpointList::defect,
            "INTERNAL listeners of the controllers: host:port,...; required on brokers and joining controllers"),
    CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS(
            "controller.quorum.election.timeout.ms",
            "500",
            ValueCheck.between(100, 60_000),
            "time without leader contact before a voter starts an election; randomized up to twice this value"),
    CONTROLLER_QUORUM_REJOIN_ENABLE(
            "controller.quorum.rejoin.enable",
            "false",
            ValueCheck.oneOf("true", "false"),
            "an initial voter that lost its disk rejoins by itself; a new cluster then needs all voters running,"
                    + " and no checkpoint of its id in remote storage"),
    METADATA_LOG_DIR(
            "metadata.log.dir",
            "",
            ValueCheck.path(),
            "directory of the metadata log; defaults to __metadata in the one of log.dirs that has it, else the first"),
    METADATA_LOG_FREE_BYTES_MIN(
            "metadata.log.free.bytes.min",
            "268435456",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "free space in metadata.log.dir below which topic creation and topic config changes are "
                    + "rejected; 0 disables the check"),
    LOG_DIRS(
            "log.dirs",
            "",
            ValueCheck.notBlank().and(ValueCheck.path()),
            "comma-separated directories for partition logs; required on brokers"),
    NUM_PARTITIONS("num.partitions", "1", ValueCheck.between(1, 100_000), "default partition count of new topics"),
    AUTO_CREATE_TOPICS_ENABLE(
            "auto.create.topics.enable",
            "true",
            ValueCheck.oneOf("true", "false"),
            "create a missing topic when a Kafka client asks for its metadata; gRPC clients never create one"),
    DELETE_TOPIC_ENABLE(
            "delete.topic.enable", "true", ValueCheck.oneOf("true", "false"), "whether topics can be deleted"),
    MAX_BROKER_PARTITIONS(
            "max.broker.partitions",
            BrokerConfigKey.MAX_BROKER_PARTITIONS.defaultValue(),
            ValueCheck.between(1, Integer.MAX_VALUE),
            "maximum partition replicas of one broker; unless set, a larger heap raises it"),
    MAX_PARTITIONS(
            "max.partitions",
            BrokerConfigKey.MAX_PARTITIONS.defaultValue(),
            ValueCheck.between(0, Integer.MAX_VALUE),
            "maximum partitions in the cluster; 0 follows the smallest heap"),
    DEFAULT_REPLICATION_FACTOR(
            "default.replication.factor",
            "0",
            ValueCheck.between(0, Short.MAX_VALUE),
            "default replication factor of new topics; 0 means min(3, brokers)"),
    MIN_INSYNC_REPLICAS(
            "min.insync.replicas",
            "2",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "minimum ISR size for acks=all; capped by the replication factor"),
    LOG_DURABILITY(
            "log.durability",
            Durability.SYNCED.configValue(),
            ValueCheck.oneOf("synced", "replicated"),
            "default topic durability"),
    LOG_SEGMENT_BYTES(
            "log.segment.bytes", "134217728", ValueCheck.between(1 << 20, 1 << 30), "maximum size of a log segment"),
    LOG_MESSAGE_TIMESTAMP_TYPE(BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_TYPE, "default of the topic config"),
    LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
            "log.message.timestamp.before.max.ms",
            "9223372036854775807",
            ValueCheck.between(0, Long.MAX_VALUE),
            "how far a record's timestamp may be behind the broker's clock; unlimited by default"),
    LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "log.message.timestamp.after.max.ms",
            "9223372036854775807",
            ValueCheck.between(0, Long.MAX_VALUE),
            "how far a record's timestamp may be ahead of the broker's clock; unlimited by default"),
    LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS(
            BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS,
            "Kafka 3's limit for a timestamp, on each side of the broker's clock that is otherwise unlimited"),
    LOG_ROLL_MS(
            "log.roll.ms",
            "",
            ValueCheck.between(1, Long.MAX_VALUE),
            "time span of a segment's records at which it is rolled; defaults to log.roll.hours"),
    LOG_ROLL_HOURS(
            "log.roll.hours",
            "168",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "segment roll time in hours, used if log.roll.ms is unset"),
    LOG_RETENTION_MS(
            "log.retention.ms",
            "",
            ValueCheck.positiveOrUnlimited(Long.MAX_VALUE),
            "retention time, or -1 for no limit; defaults to log.retention.minutes"),
    LOG_RETENTION_MINUTES(
            "log.retention.minutes",
            "",
            ValueCheck.positiveOrUnlimited(Integer.MAX_VALUE),
            "retention time in minutes; defaults to log.retention.hours"),
    LOG_RETENTION_HOURS(
            "log.retention.hours", "168", ValueCheck.positiveOrUnlimited(Integer.MAX_VALUE), "retention time in hours"),
    LOG_RETENTION_BYTES(
            "log.retention.bytes",
            "-1",
            ValueCheck.between(-1, Long.MAX_VALUE),
            "partition size above which the oldest segments are deleted; -1 for no limit"),
    LOG_LOCAL_RETENTION_MS(BrokerConfigKey.LOG_LOCAL_RETENTION_MS, "default of `local.retention.ms`"),
    LOG_LOCAL_RETENTION_BYTES(BrokerConfigKey.LOG_LOCAL_RETENTION_BYTES, "default of `local.retention.bytes`"),
    LOG_RETENTION_CHECK_INTERVAL_MS(
            "log.retention.check.interval.ms",
            "300000",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "how often a leader checks for segments eligible for deletion"),
    LOG_SEGMENT_DELETE_DELAY_MS(
            "log.segment.delete.delay.ms",
            "60000",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "how long a deleted segment stays on disk with the suffix .deleted"),
    LOG_TRASH_RETENTION_MS(
            "log.trash.retention.ms",
            "",
            ValueCheck.between(0, 1L << 42),
            "how long the records that a deletion or a tightened setting removes stay in the trash; 0 turns it off."
                    + " If empty, a day in a cluster that was created at feature level 17 or later, and otherwise 0"),
    LOG_FREE_BYTES_MIN(
            "log.free.bytes.min",
            "536870912",
            ValueCheck.between(0, 1L << 50),
            "free space below which a log directory rejects writes but still serves reads; 0 disables the check"),
    LOG_OPEN_FILES_MAX(
            "log.open.files.max",
            "0",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "maximum open files across all log.dirs, at most half of ulimit -n; 0 derives it from ulimit -n"),
    LOG_CLEANUP_POLICY(
            BrokerConfigKey.LOG_CLEANUP_POLICY,
            "delete (retention by age and size), compact (keep the latest record per key), both, or empty for neither"),
    LOG_CLEANER_THREADS(
            "log.cleaner.threads",
            "1",
            ValueCheck.between(0, 64),
            "number of log cleaner threads; each compacts one log at a time, and 0 disables compaction"),
    LOG_CLEANER_IO_MAX_BYTES_PER_SECOND(
            "log.cleaner.io.max.bytes.per.second",
            "1.7976931348623157E308",
            ValueCheck.betweenReal(1, Double.MAX_VALUE),
            "limit on the combined read and write rate of all cleaner threads"),
    LOG_CLEANER_DEDUPE_BUFFER_SIZE(
            "log.cleaner.dedupe.buffer.size",
            "134217728",
            ValueCheck.between(1 << 20, Long.MAX_VALUE),
            "deduplication memory across all cleaner threads, 27 bytes per key, allocated during "
                    + "compaction; a log with more dirty keys takes several passes; if unset, at most 1/8 of the heap"),
    LOG_CLEANER_BACKOFF_MS(
            "log.cleaner.backoff.ms",
            "15000",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "how long cleaner threads sleep when there is no log to compact"),
    LOG_CLEANER_MIN_CLEANABLE_RATIO(
            "log.cleaner.min.cleanable.ratio",
            "0.5",
            ValueCheck.betweenReal(0, 1),
            "minimum ratio of dirty bytes for a log to be eligible for compaction"),
    LOG_CLEANER_MIN_COMPACTION_LAG_MS(
            "log.cleaner.min.compaction.lag.ms",
            "0",
            ValueCheck.between(0, Long.MAX_VALUE),
            "minimum time a record remains uncompacted"),
    LOG_CLEANER_MAX_COMPACTION_LAG_MS(
            "log.cleaner.max.compaction.lag.ms",
            "9223372036854775807",
            ValueCheck.between(1, Long.MAX_VALUE),
            "time after which records are compacted regardless of the dirty ratio"),
    LOG_CLEANER_DELETE_RETENTION_MS(
            "log.cleaner.delete.retention.ms",
            "86400000",
            ValueCheck.between(0, Long.MAX_VALUE),
            "how long a tombstone is retained after compaction removes the earlier records of its key"),
    LOG_SCRUB_BYTES_PER_SECOND(
            "log.scrub.bytes.per.second",
            "1048576",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "rate at which each log directory is scrubbed (reread and compared with other replicas), "
                    + "including the reads on those replicas; 0 disables scrubbing. If unset, it rises to the "
                    + "directory's size per week, at most 32 MiB/s"),
    LOG_SCRUB_INTERVAL_MS(
            "log.scrub.interval.ms",
            "86400000",
            ValueCheck.between(100, Integer.MAX_VALUE),
            "delay between scrubs of a log directory; the first starts within a minute of startup"),
    LOG_INDEX_MEMORY_MAX_BYTES(
            "log.index.memory.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the segment indexes of all replicas, raised to at least 64 KiB; 0 means 1/32 of the heap"),
    PRODUCER_ID_EXPIRATION_MS(
            BrokerConfigKey.PRODUCER_ID_EXPIRATION_MS,
            "idle time after which a partition forgets a producer without an open transaction; must exceed every "
                    + "producer's delivery.timeout.ms"),
    PRODUCER_STATE_MAX_BYTES(
            "producer.state.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the producer state of all replicas, raised to at least 64 KiB; 0 means 1/8 of the heap"),
    PRODUCER_STATE_MIN_IDLE_MS(
            "producer.state.min.idle.ms",
            "180000",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "when producer state is full, a leader rejects new producers rather than evict one that has been idle "
                    + "for less than this"),
    MESSAGE_MAX_BYTES(BrokerConfigKey.MESSAGE_MAX_BYTES, "maximum record batch size"),
    MAX_DECOMPRESSED_MESSAGE_BYTES(BrokerConfigKey.MAX_DECOMPRESSED_MESSAGE_BYTES, "default of the topic config"),
    COMPRESSION_TYPE(TopicConfigKey.COMPRESSION_TYPE),
    COMPRESSION_GZIP_LEVEL(TopicConfigKey.COMPRESSION_GZIP_LEVEL),
    COMPRESSION_LZ4_LEVEL(TopicConfigKey.COMPRESSION_LZ4_LEVEL),
    COMPRESSION_ZSTD_LEVEL(TopicConfigKey.COMPRESSION_ZSTD_LEVEL),
    UNCLEAN_LEADER_ELECTION_ENABLE(
            "unclean.leader.election.enable",
            "false",
            ValueCheck.oneOf("true", "false"),
            "allow an out-of-sync replica to become leader, at the risk of losing committed records"),
    NUM_PARTITION_LOOPS(
            "num.partition.loops",
            "0",
            ValueCheck.between(0, 1024),
            "number of partition event loops, and of each coordinator's as far as the heap allows;"
                    + " 0 means num.io.threads"),
    NUM_NETWORK_THREADS(
            "num.network.threads",
            "",
            ValueCheck.between(1, 1024),
            "maximum threads that serve the connections of all client listeners; defaults to one per core, and at most"
                    + " 1/64 of ulimit -n"),
    NUM_IO_THREADS(
            "num.io.threads",
            "",
            ValueCheck.between(1, 1024),
            "threads of each pool that validates, appends, reads or converts records; defaults to one per core"),
    BACKGROUND_THREADS(
            "background.threads",
            "",
            ValueCheck.between(1, 1024),
            "threads that create and delete logs; defaults to one per four cores, and at least 2"),
    GROUP_COORDINATOR_THREADS(
            "group.coordinator.threads",
            "",
            ValueCheck.between(1, 1024),
            "threads of the group coordinator; the default follows num.partition.loops"),
    NUM_RECOVERY_THREADS_PER_DATA_DIR(
            "num.recovery.threads.per.data.dir",
            "4",
            ValueCheck.between(1, 1024),
            "threads per log directory for recovery at startup and fsync at shutdown"),
    REPLICA_LAG_TIME_MAX_MS(
            "replica.lag.time.max.ms",
            "3000",
            ValueCheck.between(250, Integer.MAX_VALUE),
            "a follower that lags for longer than this is removed from the ISR"),
    REPLICA_FETCH_MAX_BYTES(
            "replica.fetch.max.bytes",
            "1048576",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "bytes of one partition per response to this follower, capped at 8 MiB; the first batch may exceed it"),
    REPLICA_FETCH_RESPONSE_MAX_BYTES(
            "replica.fetch.response.max.bytes",
            "16777216",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "bytes that each leader may have in flight to this follower"),
    NUM_REPLICA_FETCHERS(
            "num.replica.fetchers",
            "1",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "multiplies replica.fetch.response.max.bytes; it adds no threads or connections"),
    REPLICA_SELECTOR_CLASS(
            "replica.selector.class",
            NodeConfig.RACK_AWARE_SELECTOR,
            ValueCheck.oneOf("", NodeConfig.RACK_AWARE_SELECTOR),
            "sends a consumer to an in-sync replica in its client.rack; empty keeps consumers on the leader"),
    BROKER_SESSION_TIMEOUT_MS(
            "broker.session.timeout.ms",
            "3000",
            ValueCheck.between(500, KafkaRanges.DAY_MS),
            "a broker that sends no heartbeat for this long is fenced"),
    BROKER_PROBE_TIMEOUT_MS(
            "broker.probe.timeout.ms",
            "800",
            ValueCheck.between(0, 600_000),
            "a broker that also answers no probe is fenced after this long, or later under load; 0 disables that,"
                    + " as does setting only broker.session.timeout.ms"),
    BROKER_CLOCK_SKEW_MAX_MS(
            "broker.clock.skew.max.ms",
            "60000",
            ValueCheck.between(5_000, Integer.MAX_VALUE),
            "nothing expires on a broker whose clock jumps, or differs from the other brokers', by more than this"),
    BROKER_CLOCK_SETTLE_MS(
            "broker.clock.settle.ms",
            "1800000",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "how long nothing expires after a clock jump, or after a start while all other brokers are down"),
    BROKER_HEARTBEAT_INTERVAL_MS(
            "broker.heartbeat.interval.ms",
            "500",
            ValueCheck.between(50, KafkaRanges.DAY_MS / 2),
            "interval between broker heartbeats; shortened to half of broker.session.timeout.ms"),
    AUTO_BALANCE_ENABLE(
            "auto.balance.enable",
            BrokerConfigKey.AUTO_BALANCE_ENABLE.defaultValue(),
            ValueCheck.oneOf("true", "false"),
            "move replicas to a broker that joins, and replace those of a broker that stays down"),
    AUTO_BALANCE_BROKER_TIMEOUT_MS(
            "auto.balance.broker.timeout.ms",
            BrokerConfigKey.AUTO_BALANCE_BROKER_TIMEOUT_MS.defaultValue(),
            ValueCheck.between(1_000, Integer.MAX_VALUE),
            "how long a broker may be down before auto.balance.enable replaces its replicas"),
    AUTO_BALANCE_MAX_MOVES(
            "auto.balance.max.moves",
            BrokerConfigKey.AUTO_BALANCE_MAX_MOVES.defaultValue(),
            ValueCheck.between(1, 1_000),
            "maximum partitions that the controller moves at a time"),
    AUTO_LEADER_REBALANCE_ENABLE(
            "auto.leader.rebalance.enable",
            "true",
            ValueCheck.oneOf("true", "false"),
            "move leadership back to preferred leaders once they are in sync"),
    LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS(
            BrokerConfigKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS,
            "if set, how often leader imbalance is checked; otherwise leaders return after 30 s in service"),
    LEADER_IMBALANCE_PER_BROKER_PERCENTAGE(
            BrokerConfigKey.LEADER_IMBALANCE_PER_BROKER_PERCENTAGE,
            "percentage of a broker's preferred partitions that other brokers may lead"),
    OFFSETS_TOPIC_NUM_PARTITIONS(
            BrokerConfigKey.OFFSETS_TOPIC_NUM_PARTITIONS,
            "partition count of __consumer_offsets, which spreads groups over coordinators; fixed once "
                    + "the topic exists"),
    OFFSETS_TOPIC_REPLICATION_FACTOR(
            BrokerConfigKey.OFFSETS_TOPIC_REPLICATION_FACTOR,
            "initial replication factor of __consumer_offsets; 0 means min(3, brokers), and grows as brokers join"),
    OFFSETS_RETENTION_MINUTES(
            BrokerConfigKey.OFFSETS_RETENTION_MINUTES, "retention time of an empty group's committed offsets"),
    OFFSETS_RETENTION_CHECK_INTERVAL_MS(
            "offsets.retention.check.interval.ms",
            "600000",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "how often coordinators check for expired offsets"),
    OFFSET_METADATA_MAX_BYTES(
            BrokerConfigKey.OFFSET_METADATA_MAX_BYTES,
            "maximum size of the metadata in an offset commit, in characters as in Kafka"),
    GROUP_INITIAL_REBALANCE_DELAY_MS(
            BrokerConfigKey.GROUP_INITIAL_REBALANCE_DELAY_MS,
            "how long an empty group waits for more members before its first assignment; not for a KIP-848 member"),
    GROUP_CONSUMER_SESSION_TIMEOUT_MS(
            BrokerConfigKey.GROUP_CONSUMER_SESSION_TIMEOUT_MS,
            "a member that sends no heartbeat for this long is removed, unless it requests its own timeout; "
                    + "if unset, Kafka's KIP-848 consumers get 45000, and others at least the minimum"),
    GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS(
            BrokerConfigKey.GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS, "minimum session timeout that a member may request"),
    GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS(
            BrokerConfigKey.GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS, "maximum session timeout that a member may request"),
    GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS(
            BrokerConfigKey.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS, "heartbeat interval given to group members"),
    GROUP_CONSUMER_MAX_SIZE(BrokerConfigKey.GROUP_CONSUMER_MAX_SIZE, "maximum members per group"),
    GROUP_MIN_SESSION_TIMEOUT_MS(
            BrokerConfigKey.GROUP_MIN_SESSION_TIMEOUT_MS,
            "minimum session timeout of a member that uses Kafka's classic protocol"),
    GROUP_MAX_SESSION_TIMEOUT_MS(
            BrokerConfigKey.GROUP_MAX_SESSION_TIMEOUT_MS,
            "maximum session timeout of a member that uses Kafka's classic protocol"),
    GROUP_MAX_SIZE(BrokerConfigKey.GROUP_MAX_SIZE, "maximum members per group of Kafka's classic protocol"),
    GROUP_SHARE_RECORD_LOCK_DURATION_MS(GroupConfigKey.SHARE_RECORD_LOCK_DURATION_MS),
    GROUP_SHARE_PARTITION_MAX_RECORD_LOCKS(GroupConfigKey.SHARE_PARTITION_MAX_RECORD_LOCKS),
    GROUP_SHARE_DELIVERY_COUNT_LIMIT(GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT),
    GROUP_SHARE_SESSION_TIMEOUT_MS(GroupConfigKey.SHARE_SESSION_TIMEOUT_MS),
    GROUP_SHARE_HEARTBEAT_INTERVAL_MS(GroupConfigKey.SHARE_HEARTBEAT_INTERVAL_MS),
    ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE(
            BrokerConfigKey.ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE,
            "create a missing dead-letter topic when a group's config is set to it, if the caller may create topics"),
    ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX(
            BrokerConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX,
            "what the name of a dead-letter topic must start with when a group's config is set to it"),
    GROUP_COORDINATOR_MAX_GROUPS(
            "group.coordinator.max.groups",
            "20000",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "a broker that coordinates this many groups rejects new ones; if unset, at most one per 8 KiB of heap"),
    GROUP_COORDINATOR_MEMBERS_MAX_BYTES(
            "group.coordinator.members.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the members and assignments of all groups on this broker; 0 means 1/16 of the heap"),
    GROUP_COORDINATOR_OFFSETS_MAX_BYTES(
            "group.coordinator.offsets.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the committed offsets of all groups on this broker; 0 means 1/16 of the heap"),
    SHARE_PARTITIONS_MAX_BYTES(
            "share.partitions.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the unfinished records of share groups in the partitions that this broker leads; 0 means 1/16 of "
                    + "the heap"),
    TRANSACTION_STATE_LOG_NUM_PARTITIONS(
            BrokerConfigKey.TRANSACTION_STATE_LOG_NUM_PARTITIONS,
            "partition count of __transaction_state, which spreads transactional ids over coordinators; fixed once "
                    + "the topic exists"),
    TRANSACTION_STATE_LOG_REPLICATION_FACTOR(
            BrokerConfigKey.TRANSACTION_STATE_LOG_REPLICATION_FACTOR,
            "initial replication factor of __transaction_state; 0 means min(3, brokers), and grows as brokers join"),
    TRANSACTION_MAX_TIMEOUT_MS(
            BrokerConfigKey.TRANSACTION_MAX_TIMEOUT_MS, "largest transaction.timeout.ms that a producer may use"),
    TRANSACTIONAL_ID_EXPIRATION_MS(
            BrokerConfigKey.TRANSACTIONAL_ID_EXPIRATION_MS,
            "idle time after which the coordinator forgets a transactional id"),
    TRANSACTION_COORDINATOR_MAX_BYTES(
            "transaction.coordinator.max.bytes",
            "0",
            ValueCheck.between(0, 1L << 50),
            "heap for the transactional ids that this broker coordinates; 0 means 1/32 of the heap"),
    KV_MAX_BYTES(
            BrokerConfigKey.KV_MAX_BYTES,
            "heap for the keys of the key-value store; writes that would exceed it fail;"
                    + " if unset, at most 1/8 of the heap"),
    KV_HISTORY_MAX_BYTES(
            "kv.history.max.bytes",
            "16777216",
            ValueCheck.between(1 << 14, 1L << 30),
            "heap for the key-value store's recent changes, from which watches resume and retries get their results;"
                    + " if unset, at most 1/32 of the heap"),
    KV_REPLICATION_FACTOR(
            BrokerConfigKey.KV_REPLICATION_FACTOR,
            "replicas of __flotilla_kv, at its creation; 0 means 3, or as many as there are brokers until there are 3"),
    SCHEMAS_MAX_BYTES(
            BrokerConfigKey.SCHEMAS_MAX_BYTES,
            "size of the schema registry, whose coordinator needs up to twice as much heap; registrations that would"
                    + " exceed it fail; if unset, at most 1/8 of the heap"),
    SCHEMAS_REPLICATION_FACTOR(
            BrokerConfigKey.SCHEMAS_REPLICATION_FACTOR,
            "replicas of __flotilla_schemas, at its creation; 0 means 3, or as many as there are brokers until there"
                    + " are 3"),
    REMOTE_STORAGE_URI(
            "remote.storage.uri",
            "",
            RemoteConfig::uriDefect,
            "the object store of tiered topics and backups: `s3://BUCKET/PREFIX`, or `file:///DIRECTORY` for an"
                    + " existing, shared directory; set it alike on all nodes"),
    REMOTE_STORAGE_ENDPOINT(
            "remote.storage.endpoint",
            "",
            RemoteConfig::endpointDefect,
            "the URL of an S3-compatible store, without the bucket; empty for AWS"),
    REMOTE_STORAGE_PATH_STYLE_ACCESS(
            "remote.storage.path.style.access",
            "true",
            ValueCheck.oneOf("true", "false"),
            "whether requests to remote.storage.endpoint go to `HOST/BUCKET`; if false, to `BUCKET.HOST`"),
    REMOTE_STORAGE_REGION(
            "remote.storage.region",
            "",
            ValueCheck.pattern("[A-Za-z0-9-]*"),
            "the bucket's region; if empty, the AWS SDK finds it; with an endpoint, `AWS_REGION`, the AWS"
                    + " profile's, or us-east-1"),
    REMOTE_STORAGE_OBJECT_BYTES(
            "remote.storage.object.bytes",
            "67108864",
            ValueCheck.between(1 << 10, 1 << 30),
            "the size at which a leader uploads records without waiting for local retention"),
    REMOTE_LOG_MANAGER_TASK_INTERVAL_MS(
            "remote.log.manager.task.interval.ms",
            "30000",
            ValueCheck.between(1, Integer.MAX_VALUE),
            "how often a leader looks for records to upload or expire"),
    REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND(
            "remote.log.manager.copy.max.bytes.per.second",
            "9223372036854775807",
            ValueCheck.between(1, Long.MAX_VALUE),
            "the average rate at which a broker may upload tiered records"),
    REMOTE_STORAGE_SWEEP_INTERVAL_MS(
            "remote.storage.sweep.interval.ms",
            "3600000",
            ValueCheck.between(10, Integer.MAX_VALUE),
            "how often the store is listed, to delete the objects of failed uploads"),
    REMOTE_STORAGE_CACHE_BYTES(
            "remote.storage.cache.bytes",
            "1073741824",
            ValueCheck.between(1 << 20, 1L << 40),
            "disk space for downloaded records, in the first writable directory of log.dirs"),
    REMOTE_STORAGE_SCRUB_BYTES_PER_SECOND(
            "remote.storage.scrub.bytes.per.second",
            "1048576",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "rate at which a broker verifies its tiered objects, and again those of the backup; 0 disables it"),
    REMOTE_STORAGE_SCRUB_INTERVAL_MS(
            "remote.storage.scrub.interval.ms",
            "86400000",
            ValueCheck.between(10, Integer.MAX_VALUE),
            "delay between two passes over the objects"),
    BACKUP_INTERVAL_MS(
            "backup.interval.ms",
            "60000",
            ValueCheck.between(0, Integer.MAX_VALUE),
            "the time between checkpoints in remote.storage.uri; 0 on all brokers takes none, and lets all expire"),
    BACKUP_RETENTION_MS(BrokerConfigKey.BACKUP_RETENTION_MS, "how long a checkpoint is kept, unless it is the newest"),
    BACKUP_UPLOAD_MAX_BYTES_PER_SECOND(
            "backup.upload.max.bytes.per.second",
            "9223372036854775807",
            ValueCheck.between(1, Long.MAX_VALUE),
            "the average rate at which a broker may upload logs for checkpoints; keep it above the rate of writes"),
    CONTROLLED_SHUTDOWN_ENABLE(
            "controlled.shutdown.enable",
            "true",
            ValueCheck.oneOf("true", "false"),
            "transfer leadership before shutting down");

    private final String key;
    private final @Nullable String defaultValue;
    private final ValueCheck check;
    private final String documentation;

    ServerKey(GroupConfigKey key) {
        this(
                "group." + key.key(),
                key.defaultValue(),
                ValueCheck.of(key.validValues()),
                "default of the group config `" + key.key() + "`");
    }

    ServerKey(BrokerConfigKey key, String documentation) {
        this(key.key(), key.defaultValue(), ValueCheck.of(key.validValues()), documentation);
    }

    ServerKey(TopicConfigKey key) {
        this(key.key(), key.defaultValue(), ValueCheck.of(key.validValues()), "default of the topic config");
    }

    ServerKey(String key, @Nullable String defaultValue, ValueCheck check, String documentation) {
        this.key = key;
        this.defaultValue = defaultValue;
        this.check = check;
        this.documentation = documentation;
    }

    public String key() {
        return key;
    }

    /** The default; empty for a key that must be set. */
    public Optional<String> defaultValue() {
        return Optional.ofNullable(defaultValue);
    }

    /** Whether its value must stay out of logs, descriptions and process arguments. */
    public boolean isSecret() {
        return key.endsWith(".password") || key.endsWith(".jaas.config");
    }

    ConfigType type() {
        return isSecret() ? ConfigType.PASSWORD : check.type();
    }

    public String documentation() {
        return documentation;
    }

    public KeyScope scope() {
        return KeyScope.of(this);
    }

    /** The environment variable that overrides the key: {@code FLOTILLA_LOG_DIRS} for {@code log.dirs}. */
    public String environmentVariable() {
        return "FLOTILLA_" + name();
    }

    Optional<String> defect(String value) {
        return check.defect(value);
    }

    public static Optional<ServerKey> named(String key) {
        return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
    }

    static List<String> names() {
        return Arrays.stream(values()).map(ServerKey::key).toList();
    }
}
