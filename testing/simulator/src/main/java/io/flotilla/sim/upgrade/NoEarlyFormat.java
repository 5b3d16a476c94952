package io.flotilla.sim.upgrade;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.security.SecurityImage;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.KvRecord;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.TransactionalIdValue;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.Node;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * No disk and no committed metadata holds a format above the committed feature level, so the release with that level
 * could still open them. It covers batch encodings, the records of internal topics, the commit journal, configs and
 * security metadata. Except for configs, the levels repeat docs/operate/upgrading.md, not the product's constants.
 */
public final class NoEarlyFormat implements Predicate {
    private final List<Node> nodes;
    private final Consumer<String> count;

    /** By node and partition, the log as it was last checked. */
    private final Map<Integer, Map<PartitionId, StoredLog>> checked = new TreeMap<>();

    private MetadataImage image = MetadataImage.EMPTY;

    /** @param count increments an activity count */
    public NoEarlyFormat(List<Node> nodes, Consumer<String> count) {
        this.nodes = List.copyOf(nodes);
        this.count = count;
    }

    /** The level from which the records of internal topics may have the field. */
    private static int levelOf(FieldDescriptor field) {
        return switch (field.getContainingType().getName() + "." + field.getName()) {
            case "GroupRecordKey.classic" -> 6;
            case "GroupMemberValue.classic" -> 8;
            case "GroupRecordKey.pending" -> 10;
            case "GroupRecordKey.share_group",
                    "GroupRecordKey.share_head",
                    "GroupRecordKey.share_page",
                    "GroupRecordKey.share_epoch" -> 11;
            case "TransactionalIdValue.lock_token", "TransactSequence.lock_token" -> 12;
            case "GroupOffsetValue.retention_ms",
                    "KvChange.request_digest",
                    "ShareHead.base_offset",
                    "SharePage.parked",
                    "ShareProgress.purged",
                    "ShareRun.reopened" -> 15;
            case "GroupRecordKey.owner",
                    "TransactionalIdValue.owner",
                    "KvChange.owner",
                    "KvSnapshotChunk.owners",
                    "ShareProgress.client_writes",
                    "ShareProgress.scan_settings",
                    "ShareProgress.untouched_offset" -> 16;
            case "SchemaRecord.schema",
                    "SchemaRecord.subject",
                    "ShareProgress.skipped",
                    "ShareProgress.inherited_end" -> 17;
            case "GroupMemberValue.lease",
                    "GroupRecordKey.partition_counts",
                    "KvChange.grants",
                    "KvSnapshotChunk.grants",
                    "StoredLease.host",
                    "StoredLease.client_id",
                    "Schema.metadata",
                    "ShareRun.stream_broker_epoch",
                    "ShareProgress.unreadable",
                    "ShareProgress.keeps_failed" -> 18;
            default -> 0;
        };
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        image = cluster.controller().image();
        if (image.featureLevel() < FeatureRange.CURRENT.max()) {
            if (changed.controller()) {
                checkMetadata();
            }
            changed.replicas().forEach(this::checkLog);
        }
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        if (image.featureLevel() < FeatureRange.CURRENT.max()) {
            for (Node node : nodes) {
                node.replicas().forEach(this::checkLog);
                node.drives().forEach(drive -> require(drive.journalLevel(), "a commit journal's format", drive));
            }
        }
    }

    private void checkMetadata() {
        String where = "metadata revision " + image.revision();
        for (TopicImage topic : image.topics().byName().values()) {
            require(topic.name().equals(InternalTopics.TRANSACTION_STATE) ? 10 : 0, topic.name(), where);
            require(topic.name().equals(InternalTopics.KV) ? 12 : 0, topic.name(), where);
            require(topic.name().equals(InternalTopics.REMOTE) ? 15 : 0, topic.name(), where);
            require(topic.name().equals(InternalTopics.SCHEMAS) ? 17 : 0, topic.name(), where);
            topic.restore()
                    .ifPresent(restore ->
                            require(restore.startOffsets().isEmpty() ? 0 : 18, "a restore's start offsets", where));
            for (String key : topic.configs().keySet()) {
                TopicConfigKey.named(key).ifPresent(known -> require(known.featureLevel(), key, where));
                require(topic.configs().getOrDefault(key, "").endsWith("RecordNameStrategy") ? 18 : 0, key, where);
            }
        }
        image.brokerConfigs().byBroker().forEach((layer, configs) -> {
            for (String key : configs.keySet()) {
                require(layer == BrokerConfigsImage.STATIC_CONTROLLER ? 3 : 0, "a static cluster default", where);
                require(layer == BrokerConfigsImage.FILES ? 17 : 0, "a node's static config", where);
                BrokerConfigKey.named(key).ifPresent(known -> require(known.featureLevel(), key, where));
            }
        });
        require(image.security().equals(SecurityImage.EMPTY) ? 0 : 7, "a user, an ACL or a quota", where);
        image.security().quotas().keySet().forEach(key -> require(key.isExtended() ? 17 : 0, key.toString(), where));
        image.security().acls().stream().forEach(acl -> require(acl.hasHostRange() ? 17 : 0, acl.host(), where));
        for (Map<String, String> configs : image.groupConfigs().values()) {
            require(configs.containsKey("share.filter") ? 17 : 0, "share.filter", where);
            List.of("share.source.topic", "share.paused")
                    .forEach(key -> require(configs.containsKey(key) ? 18 : 0, key, where));
            configs.keySet().forEach(key -> require(key.equals(DeadLetterPrincipal.KEY) ? 15 : 11, key, where));
        }
    }

    @SuppressWarnings("ReferenceEquality") // a lineage is an identity
    private void checkLog(ReplicaView replica) {
        StoredLog log = replica.stored();
        StoredLog before = checked.computeIfAbsent(replica.node().id(), node -> new TreeMap<>())
                .put(replica.partition(), log);
        String topic = image.topics()
                .withId(replica.partition().topic())
                .map(TopicImage::name)
                .orElse("");
        for (int i = before != null && before.lineage() == log.lineage() ? before.size() : 0; i < log.size(); i++) {
            StoredBatch batch = log.get(i);
            String where = "offset " + batch.baseOffset() + " of " + replica.partition() + " on broker "
                    + replica.node().id();
            require(batch.view().isKafkaEncoded() ? 9 : 0, "Kafka's encoding", where);
            boolean compacted = batch.view().recordCount() <= batch.view().lastOffsetDelta()
                    || batch.view().deleteHorizonMs() >= 0;
            require(batch.view().isKafkaEncoded() && compacted ? 15 : 0, "a compacted Kafka batch", where);
            require(batch.isTransactional() || batch.isMarker() ? 10 : 0, "a transaction", where);
            if (topic.startsWith("__") && !batch.isMarker()) {
                RecordReader record = RecordReader.of(batch.view());
                while (record.next()) {
                    checkFields(decode(topic, record), where);
                }
            }
            count.accept("upgrade: batches checked at an old level");
        }
    }

    private static List<Message> decode(String topic, RecordReader record) {
        byte[] key = Objects.requireNonNullElse(record.keyBytes(), new byte[0]);
        byte[] value = Objects.requireNonNullElse(record.valueBytes(), new byte[0]);
        try {
            return switch (topic) {
                case InternalTopics.CONSUMER_OFFSETS ->
                    List.of(GroupRecordKey.parseFrom(key), GroupRecordValue.parseFrom(value));
                case InternalTopics.TRANSACTION_STATE -> List.of(TransactionalIdValue.parseFrom(value));
                case InternalTopics.KV -> List.of(KvRecord.parseFrom(value));
                case InternalTopics.REMOTE -> List.of(ManifestKey.parseFrom(key), ManifestValue.parseFrom(value));
                case InternalTopics.SCHEMAS -> List.of(SchemaRecord.parseFrom(value));
                default -> throw new IllegalArgumentException("no decoder for the records of " + topic);
            };
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("invalid record in " + topic, e);
        }
    }

    private void checkFields(Object value, String where) {
        if (value instanceof List<?> repeated) {
            repeated.forEach(element -> checkFields(element, where));
        } else if (value instanceof Message message) {
            message.getAllFields().forEach((field, nested) -> {
                require(levelOf(field), field.getFullName(), where);
                checkFields(nested, where);
            });
        }
    }

    private void require(int level, String what, Object where) {
        check(
                level <= image.featureLevel(),
                "%s has %s, which needs feature level %d; the cluster is at %d",
                where,
                what,
                level,
                image.featureLevel());
    }
}
