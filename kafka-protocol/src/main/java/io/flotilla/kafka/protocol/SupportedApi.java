package io.flotilla.kafka.protocol;

import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The Kafka APIs and versions that a broker serves. */
public enum SupportedApi {
    PRODUCE(ApiKeys.PRODUCE, 3, 13),
    FETCH(ApiKeys.FETCH, 4, 18),
    LIST_OFFSETS(ApiKeys.LIST_OFFSETS, 1, 11),
    METADATA(ApiKeys.METADATA, 0, 13),
    OFFSET_COMMIT(ApiKeys.OFFSET_COMMIT, 2, 10),
    OFFSET_FETCH(ApiKeys.OFFSET_FETCH, 1, 10),
    FIND_COORDINATOR(ApiKeys.FIND_COORDINATOR, 0, 6),
    JOIN_GROUP(ApiKeys.JOIN_GROUP, 0, 9),
    HEARTBEAT(ApiKeys.HEARTBEAT, 0, 4),
    LEAVE_GROUP(ApiKeys.LEAVE_GROUP, 0, 5),
    SYNC_GROUP(ApiKeys.SYNC_GROUP, 0, 5),
    DESCRIBE_GROUPS(ApiKeys.DESCRIBE_GROUPS, 0, 6),
    LIST_GROUPS(ApiKeys.LIST_GROUPS, 0, 5),
    SASL_HANDSHAKE(ApiKeys.SASL_HANDSHAKE, 0, 1),
    API_VERSIONS(ApiKeys.API_VERSIONS, 0, 5),
    CREATE_TOPICS(ApiKeys.CREATE_TOPICS, 2, 7),
    DELETE_TOPICS(ApiKeys.DELETE_TOPICS, 1, 6),
    DELETE_RECORDS(ApiKeys.DELETE_RECORDS, 0, 2),
    INIT_PRODUCER_ID(ApiKeys.INIT_PRODUCER_ID, 0, 5),
    OFFSET_FOR_LEADER_EPOCH(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2, 4),
    ADD_PARTITIONS_TO_TXN(ApiKeys.ADD_PARTITIONS_TO_TXN, 0, 5),
    ADD_OFFSETS_TO_TXN(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4),
    END_TXN(ApiKeys.END_TXN, 0, 5),
    WRITE_TXN_MARKERS(ApiKeys.WRITE_TXN_MARKERS, 1, 2),
    TXN_OFFSET_COMMIT(ApiKeys.TXN_OFFSET_COMMIT, 0, 6),
    DESCRIBE_ACLS(ApiKeys.DESCRIBE_ACLS, 1, 3),
    CREATE_ACLS(ApiKeys.CREATE_ACLS, 1, 3),
    DELETE_ACLS(ApiKeys.DELETE_ACLS, 1, 3),
    DESCRIBE_CONFIGS(ApiKeys.DESCRIBE_CONFIGS, 1, 4),
    ALTER_CONFIGS(ApiKeys.ALTER_CONFIGS, 0, 2),
    ALTER_REPLICA_LOG_DIRS(ApiKeys.ALTER_REPLICA_LOG_DIRS, 1, 2),
    DESCRIBE_LOG_DIRS(ApiKeys.DESCRIBE_LOG_DIRS, 1, 5),
    SASL_AUTHENTICATE(ApiKeys.SASL_AUTHENTICATE, 0, 2),
    CREATE_PARTITIONS(ApiKeys.CREATE_PARTITIONS, 0, 3),
    DELETE_GROUPS(ApiKeys.DELETE_GROUPS, 0, 3),
    ELECT_LEADERS(ApiKeys.ELECT_LEADERS, 0, 2),
    INCREMENTAL_ALTER_CONFIGS(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1),
    ALTER_PARTITION_REASSIGNMENTS(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, 1),
    LIST_PARTITION_REASSIGNMENTS(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0, 0),
    OFFSET_DELETE(ApiKeys.OFFSET_DELETE, 0, 0),
    DESCRIBE_CLIENT_QUOTAS(ApiKeys.DESCRIBE_CLIENT_QUOTAS, 0, 1),
    ALTER_CLIENT_QUOTAS(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1),
    DESCRIBE_USER_SCRAM_CREDENTIALS(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, 0),
    ALTER_USER_SCRAM_CREDENTIALS(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, 0, 0),
    DESCRIBE_QUORUM(ApiKeys.DESCRIBE_QUORUM, 0, 2),
    UPDATE_FEATURES(ApiKeys.UPDATE_FEATURES, 0, 2),
    DESCRIBE_CLUSTER(ApiKeys.DESCRIBE_CLUSTER, 0, 2),
    DESCRIBE_PRODUCERS(ApiKeys.DESCRIBE_PRODUCERS, 0, 0),
    UNREGISTER_BROKER(ApiKeys.UNREGISTER_BROKER, 0, 0),
    DESCRIBE_TRANSACTIONS(ApiKeys.DESCRIBE_TRANSACTIONS, 0, 0),
    LIST_TRANSACTIONS(ApiKeys.LIST_TRANSACTIONS, 0, 2),
    CONSUMER_GROUP_HEARTBEAT(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1),
    CONSUMER_GROUP_DESCRIBE(ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1),
    LIST_CONFIG_RESOURCES(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1),
    DESCRIBE_TOPIC_PARTITIONS(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0, 0),
    SHARE_GROUP_HEARTBEAT(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, 1),
    SHARE_GROUP_DESCRIBE(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1),
    SHARE_FETCH(ApiKeys.SHARE_FETCH, 1, 2),
    SHARE_ACKNOWLEDGE(ApiKeys.SHARE_ACKNOWLEDGE, 1, 2),
    ADD_RAFT_VOTER(ApiKeys.ADD_RAFT_VOTER, 0, 1),
    REMOVE_RAFT_VOTER(ApiKeys.REMOVE_RAFT_VOTER, 0, 0),
    DESCRIBE_SHARE_GROUP_OFFSETS(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1),
    ALTER_SHARE_GROUP_OFFSETS(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0),
    DELETE_SHARE_GROUP_OFFSETS(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0),
    UNREGISTER_CONTROLLER(ApiKeys.UNREGISTER_CONTROLLER, 0, 0),
    // Disabled, but advertised: franz-go infers the broker's version from its APIs, and would assume an old one.
    CREATE_DELEGATION_TOKEN(ApiKeys.CREATE_DELEGATION_TOKEN, 1, 3),
    RENEW_DELEGATION_TOKEN(ApiKeys.RENEW_DELEGATION_TOKEN, 1, 2),
    EXPIRE_DELEGATION_TOKEN(ApiKeys.EXPIRE_DELEGATION_TOKEN, 1, 2),
    DESCRIBE_DELEGATION_TOKEN(ApiKeys.DESCRIBE_DELEGATION_TOKEN, 1, 3),
    // Disabled, but advertised, so that the error can name the remedy.
    STREAMS_GROUP_HEARTBEAT(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, 1),
    STREAMS_GROUP_DESCRIBE(ApiKeys.STREAMS_GROUP_DESCRIBE, 0, 1);

    private final ApiKeys key;
    private final short minVersion;
    private final short maxVersion;

    SupportedApi(ApiKeys key, int minVersion, int maxVersion) {
        this.key = key;
        this.minVersion = (short) minVersion;
        this.maxVersion = (short) maxVersion;
    }

    static Optional<SupportedApi> withId(short id) {
        for (SupportedApi api : values()) {
            if (api.key.id == id) {
                return Optional.of(api);
            }
        }
        return Optional.empty();
    }

    public ApiKeys key() {
        return key;
    }

    public short minVersion() {
        return minVersion;
    }

    public short maxVersion() {
        return maxVersion;
    }

    /** Older librdkafka stops compressing unless Produce is advertised from version 0 (KAFKA-18659). */
    public ApiVersionsResponseData.ApiVersion advertised() {
        return new ApiVersionsResponseData.ApiVersion()
                .setApiKey(key.id)
                .setMinVersion(this == PRODUCE ? 0 : minVersion)
                .setMaxVersion(maxVersion);
    }
}
