package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.system.support.KafkaRequests;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.CompressionType;
import org.jspecify.annotations.Nullable;

/** Builds a request of any Kafka API from its schema, naming one topic and one group, with one element per list. */
final class KafkaSamples {
    /** Stands for null if the field is nullable, otherwise for an empty list. */
    private static final Object NONE = new Object();

    private static final List<String> EMPTY_LISTS = List.of(
            "forgotten_topics_data",
            "states_filter",
            "types_filter",
            "state_filters",
            "producer_id_filters",
            "assignments",
            "topics.configs",
            "configuration_keys",
            "components",
            "users",
            "cursor",
            "upsertions");

    /** Looked up by {@code API.field}, {@code parent.field}, then {@code field}. Others are zero, empty or null. */
    private final Map<String, Object> values = new HashMap<>();

    /** @param user the user that the SaslAuthenticate request logs in as */
    KafkaSamples(String topic, Uuid topicId, String group, String user) {
        set(topic, "name topic topic_name topic_names resource_name subscribed_topic_names");
        set(topic, "transactional_ids v3_and_below_transactional_id END_TXN.transactional_id");
        set(topic, "ADD_OFFSETS_TO_TXN.transactional_id TXN_OFFSET_COMMIT.transactional_id");
        set(group, "group_id group_ids groups groups_names coordinator_keys");
        set(-1, "acks replica_id session_epoch current_leader_epoch last_fetched_epoch timestamp producer_id");
        set(-1, "producer_epoch generation_id_or_member_epoch groups.member_epoch committed_leader_epoch");
        set(-1, "duration_filter");
        set(1, "num_partitions replication_factor replicas endpoint_type deletions.mechanism");
        set(2, "count resource_type resource_type_filter");
        set(3, "resource_pattern_type pattern_type_filter operation permission_type");
        set(10_000, "timeout_ms session_timeout_ms rebalance_timeout_ms max_bytes partition_max_bytes");
        set(true, "validate_only remove");
        set("other", "entity_name deletions.name client_software_name client_software_version");
        set("User:other", "principal principal_filter");
        set("*", "host");
        set("user", "entity_type");
        set("producer_byte_rate", "ops.key");
        set("retention.ms", "configs.name");
        set("86400000", "configs.value");
        set("/no-such-log-dir", "path");
        set("consumer", "protocol_type");
        set("range", "protocols.name");
        set(ConsumerProtocol.serializeSubscription(new Subscription(List.of(topic))), "protocols.metadata");
        set(KafkaRequests.records(CompressionType.NONE, 1), "records");
        set(topicId, "FETCH.topic_id PRODUCE.topic_id SHARE_FETCH.topic_id");
        set("member", "SHARE_GROUP_HEARTBEAT.member_id SHARE_FETCH.member_id SHARE_ACKNOWLEDGE.member_id");
        set(1, "SHARE_FETCH.max_records");
        set(NONE, "SHARE_FETCH.acknowledgement_batches API_VERSIONS.cluster_id");
        set(-1, "API_VERSIONS.node_id");
        set("__cluster_metadata", "DESCRIBE_QUORUM.topic_name");
        set(Uuid.randomUuid().toString(), "CONSUMER_GROUP_HEARTBEAT.member_id");
        set(new Object[0], "CONSUMER_GROUP_HEARTBEAT.topic_partitions");
        set("PLAIN", "SASL_HANDSHAKE.mechanism");
        set(ByteBuffer.wrap(("\0" + user + "\0" + SecureCluster.password(user)).getBytes(UTF_8)), "auth_bytes");
        EMPTY_LISTS.forEach(field -> set(NONE, field));
    }

    private void set(Object value, String fields) {
        Stream.of(fields.split(" ", -1)).forEach(field -> values.put(field, value));
    }

    /** @param variant empty, " all" for no named topics, or " broker" or " group" for the configs of one */
    ApiMessage request(ApiKeys api, short version, String variant) {
        if (variant.equals(" all")) {
            set(NONE, api + ".topics");
        } else if (variant.equals(" broker")) {
            set(ConfigResource.Type.BROKER.id(), api + ".resource_type");
            set("1", api + ".resource_name");
            set("log.retention.ms", api + ".name");
        } else if (variant.equals(" group")) {
            set(ConfigResource.Type.GROUP.id(), api + ".resource_type");
            set(values.get("group_id"), api + ".resource_name");
            set("share.record.ttl.ms", api + ".name");
        }
        Struct struct = struct(api, "", api.messageType.requestSchemas()[version]);
        ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
        struct.writeTo(bytes);
        ApiMessage request = api.messageType.newRequest();
        request.read(new ByteBufferAccessor(bytes.flip()), version);
        return request;
    }

    private Struct struct(ApiKeys api, String parent, Schema schema) {
        var struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            String name = field.def.name;
            Object given =
                    values.getOrDefault(api + "." + name, values.getOrDefault(parent + "." + name, values.get(name)));
            struct.set(field, value(api, name, field.def.type, given));
        }
        return struct;
    }

    private @Nullable Object value(ApiKeys api, String name, Type type, @Nullable Object given) {
        if (NONE.equals(given)) {
            return type.isNullable() ? null : new Object[0];
        }
        if (type.isArray()) {
            return given instanceof Object[]
                    ? given
                    : Collections.singletonList(
                                    value(api, name, type.arrayElementType().orElseThrow(), given))
                            .toArray();
        }
        if (type instanceof Schema schema) {
            return struct(api, name, schema);
        }
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        Number number = given instanceof Number set ? set : 0;
        return switch (type.toString()) {
            case "INT8" -> Byte.valueOf(number.byteValue());
            case "INT16" -> Short.valueOf(number.shortValue());
            case "INT32", "UINT16" -> Integer.valueOf(number.intValue());
            case "INT64" -> Long.valueOf(number.longValue());
            case "FLOAT64" -> Double.valueOf(number.doubleValue());
            case "BOOLEAN" -> Objects.requireNonNullElse(given, false);
            case "UUID" -> Objects.requireNonNullElse(given, Uuid.ZERO_UUID);
            case "STRING", "COMPACT_STRING" -> Objects.requireNonNullElse(given, "");
            case "BYTES", "COMPACT_BYTES" -> Objects.requireNonNullElse(given, ByteBuffer.allocate(0));
            default -> given;
        };
    }
}
