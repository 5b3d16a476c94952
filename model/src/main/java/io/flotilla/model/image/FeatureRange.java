package io.flotilla.model.image;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/** The feature levels that a process supports, inclusive. */
public record FeatureRange(int min, int max) {
    /** The levels that this version supports. */
    public static final FeatureRange CURRENT = new FeatureRange(1, 18);

    /** From this level on: reassignments, planned leader changes and dynamic broker configs. */
    public static final int OPERATIONS = 2;

    /**
     * From this level on: topics inherit cluster defaults instead of copying them at creation, max.broker.partitions is
     * enforced, topics accept the timestamp bound configs, and producer id 0 is never allocated.
     */
    public static final int CLUSTER_DEFAULTS = 3;

    /** From this level on: the controller replaces partition leaders that are unreachable or out of disk space. */
    public static final int LEADER_FAILOVER = 4;

    /** From this level on: log directories commit through a write-ahead journal. */
    public static final int COMMIT_JOURNAL = 5;

    /** From this level on: the offsets topic holds groups of Kafka's classic protocol. */
    public static final int CLASSIC_GROUPS = 6;

    /** From this level on: the metadata holds ACLs, SCRAM credentials and client quotas. */
    public static final int SECURITY = 7;

    /**
     * From this level on, the cluster behaves as Kafka does in more cases.
     *
     * <ul>
     *   <li>Topics store all of Kafka's configs, with Kafka's ranges.
     *   <li>The names of SCRAM users may contain a colon, and ACLs may have all of Kafka's resource types and
     *       operations.
     *   <li>New partitions may have replicas on brokers that are out of service.
     *   <li>The default replication factor does not count cordoned brokers, and the offsets topic can be raised to it.
     *       Topics created while a broker is cordoned gain their missing replicas when it is uncordoned.
     *   <li>The offsets topic may hold negative offsets, and classic-protocol members of non-classic groups.
     *   <li>Log directories record the applied metadata revision, and a broker with newer logs than the metadata cannot
     *       register. Partitions added after a lost-majority recovery start above the epochs that it skipped.
     * </ul>
     */
    public static final int KAFKA_PARITY = 8;

    /**
     * From this level on, the data path has new formats.
     *
     * <ul>
     *   <li>Logs hold the batches of Kafka producers in Kafka's encoding.
     *   <li>The files of the commit journal are preallocated and recycled.
     * </ul>
     */
    public static final int KAFKA_BATCHES = 9;

    /**
     * From this level on: __transaction_state is an internal topic, logs hold transactional batches and markers, and
     * the offsets topic holds pending offsets.
     */
    public static final int TRANSACTIONS = 10;

    /** From this level on: the offsets topic holds share groups, and the metadata holds group configs. */
    public static final int SHARE_GROUPS = 11;

    /**
     * From this level on: __flotilla_kv is an internal topic, ACLs can name keys, and transactional ids hold tokens.
     */
    public static final int KV = 12;

    /**
     * From this level on: brokers can be unregistered, the controller can move replicas by itself, and leaders redirect
     * consumers to followers.
     */
    public static final int BROKER_REMOVAL = 13;

    /** From this level on: a partition that is created below min ISR has its other replicas in the ELR. */
    public static final int INITIAL_ELR = 14;

    /** From this level on: the cached responses to administrative requests are also limited by size. */
    public static final int BOUNDED_RESPONSES = 15;

    /** From this level on: a committed offset keeps the retention time that its Kafka client asked for. */
    public static final int OFFSET_RETENTION = 15;

    /** From this level on: Kafka-encoded batches can have offset gaps and a delete horizon. */
    public static final int COMPACTED_KAFKA_BATCHES = 15;

    /** From this level on: the gateway writes Kafka's encoding, and calls without a token share batches. */
    public static final int KAFKA_PUBLISH = 15;

    /** From this level on: a broker config holds the rate that a temporary throttle replaced. */
    public static final int SAVED_THROTTLE = 15;

    /** From this level on: brokers expect a progress message on an idle metadata feed every 100 ms. */
    public static final int FREQUENT_PROGRESS = 15;

    /** From this level on: leaders apply {@code compression.type}, and it has a cluster default. */
    public static final int TOPIC_COMPRESSION = 15;

    /** From this level on: retention can wait for share groups, and so {@link Queues} can be created. */
    public static final int QUEUES = 15;

    /** From this level on: the default of max.broker.partitions follows the heap that each broker registers with. */
    public static final int REGISTERED_HEAP = 15;

    /** From this level on: the bootstrap of a cluster creates SCRAM credentials. */
    public static final int INITIAL_USERS = 15;

    /** From this level on: log defaults, the log cleaner's settings and connection limits are dynamic configs. */
    public static final int DYNAMIC_BROKER_KEYS = 15;

    /** From this level on: batches can exceed 16 MiB. */
    public static final int LARGE_BATCHES = 15;

    /** From this level on: mirrors, and their read-only topics. */
    public static final int MIRRORS = 15;

    /** From this level on: tiered topics, their manifests, and checkpoints in an object store. */
    public static final int REMOTE_STORAGE = 15;

    /** From this level on: a broker that replaces a log directory with an unused one keeps its other logs. */
    public static final int DISK_REPLACEMENT = 16;

    /** From this level on: coordinators store which principal a group, transactional id or key counts against. */
    public static final int STATE_OWNERS = 16;

    /** From this level on: the cleaner removes coordinators' tombstones early, and fillers hold their offsets. */
    public static final int EARLY_TOMBSTONE_REMOVAL = 16;

    /** From this level on: checkpoints can be pinned, and backup.retention.ms is a dynamic config. */
    public static final int CHECKPOINT_PINS = 16;

    /** From this level on: checkpoints have the second format of indexes, and topics can opt out of them. */
    public static final int INCREMENTAL_CHECKPOINTS = 16;

    /** From this level on: the old parts of a manifest are in the object store. */
    public static final int MANIFEST_PAGES = 16;

    /** From this level on: producer ids start at a random point, and a promotion passes the source's leader epochs. */
    public static final int DISTINCT_IDS = 16;

    /** From this level on: one topic can be restored from a checkpoint. */
    public static final int TOPIC_RESTORE = 16;

    /** From this level on: auto-created topics are marked, and leaders list workers and read single dead letters. */
    public static final int QUEUE_OPERATIONS = 16;

    /** From this level on: mirrors copy the state of each record of a share group. */
    public static final int MIRRORED_SHARE_STATE = 16;

    /** From this level on: message.timestamp.difference.max.ms is a topic config, and its default is dynamic. */
    public static final int TIMESTAMP_DIFFERENCE = 16;

    /** From this level on: brokers show each other that they use the same object store. */
    public static final int STORE_AGREEMENT = 16;

    /** From this level on: a mirror stores where topics were promoted, which were deleted, and missed tombstones. */
    public static final int MIRROR_HISTORY = 16;

    /** From this level on: jobs can be postponed or cancelled, queues are swept, and expired lock ids are stored. */
    public static final int JOB_CONTROL = 16;

    /** From this level on: every broker accepts compressed batches in Kafka's encoding from gRPC producers. */
    public static final int KAFKA_PRODUCE = 16;

    /** From this level on: the metadata holds the values of the server keys that concern the whole cluster. */
    public static final int CLUSTER_SETTINGS = 17;

    /** From this level on: the controller follows the {@link SettingOrder} when it stores a cluster setting. */
    public static final int SETTING_ORDER = 18;

    /** From this level on: log directories keep removed records in a trash, by default in a cluster created so. */
    public static final int TRASH = 17;

    /** From this level on: quotas on request time, mutations and IP addresses, and for the name {@code <default>}. */
    public static final int EXTENDED_QUOTAS = 17;

    /** From this level on: the host of an ACL can be a range. */
    public static final int ACL_HOST_RANGES = 17;

    /** From this level on: the configs that Kafka 4.4 added, those that were dropped before, and Kafka's ranges. */
    public static final int KAFKA_CONFIGS = 17;

    /** From this level on: replicas being added do not count when a new min.insync.replicas would clear the ELR. */
    public static final int ELR_DURING_REASSIGNMENT = 17;

    /** From this level on: the schema registry's topic, schema validation, and mirrors that copy a registry. */
    public static final int SCHEMAS = 17;

    /** From this level on: share groups can have a filter, and a topic can be retained for more than 16 of them. */
    public static final int FILTERS = 17;

    /** From this level on: queues can be bound to a topic or paused, and a filter can name the fields of a key. */
    public static final int BOUND_QUEUES = 18;

    /** From this level on: a group's coordinator stores which broker serves a stream's member, or holds its lock. */
    public static final int STREAM_BROKERS = 18;

    /** From this level on: a group's coordinator stores the partition counts of the topics that it consumes. */
    public static final int PARTITION_COUNTS = 18;

    /** From this level on: the metadata has the offsets at which the partitions of a restored topic start. */
    public static final int RESTORED_START_OFFSETS = 18;

    /** From this level on: schema validation can use the subjects of record names, and mirrors copy that choice. */
    public static final int RECORD_NAME_STRATEGIES = 18;

    /** From this level on: a schema can have properties, or a defect for which earlier brokers cannot parse it. */
    public static final int SCHEMA_METADATA = 18;

    /** The key-value store logs the client of a lease, and the time at which a lock is granted. */
    public static final int LOCK_HOLDERS = 18;

    public FeatureRange {
        if (min < 1 || max < min) {
            throw new IllegalArgumentException("feature levels " + min + ".." + max + " are not a range from 1");
        }
    }

    /**
     * The error if the cluster's level is too low. Level 0 passes: without metadata, a request fails later as
     * retriable.
     *
     * @param subject starts the message, as in "transactions need"
     */
    public static Optional<FlotillaError> check(String subject, int needed, int level) {
        return level == 0 || level >= needed
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.UNSUPPORTED_VERSION,
                        subject + " feature level " + needed + ", the cluster is at " + level
                                + "; upgrade all nodes, then run 'flotilla features --upgrade'"));
    }

    public boolean contains(int level) {
        return level >= min && level <= max;
    }
}
