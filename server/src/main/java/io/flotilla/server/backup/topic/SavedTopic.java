package io.flotilla.server.backup.topic;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.manifest.SavedManifests;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.StoredEndedTransaction;
import io.flotilla.proto.internal.v1.StoredTransaction;
import io.flotilla.proto.internal.v1.TransactionalIdValue;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.backup.RestoredSettings;
import io.flotilla.server.retention.RetentionRules;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a checkpoint has of one topic. Thread-safe; methods block, and throw if an object is missing or corrupt. */
final class SavedTopic {
    private final Loaded saved;
    private final TopicImage topic;
    private final SavedLogs source;

    /** Those of the topic, and of the internal topics that it depends on. */
    private final Map<String, List<SavedLog>> logs = new TreeMap<>();

    /** @param withGroups whether the groups' state is needed */
    SavedTopic(BucketBackup bucket, Loaded saved, TopicImage topic, boolean withGroups) {
        this.saved = saved;
        this.topic = topic;
        this.source = new SavedLogs(bucket.store(), saved.entry().keys());
        Map<TopicId, TopicImage> needed = new TreeMap<>();
        for (TopicImage each : saved.image().topics().byName().values()) {
            String name = each.name();
            if (name.equals(topic.name())
                    || name.equals(InternalTopics.TRANSACTION_STATE)
                    || (name.equals(InternalTopics.CONSUMER_OFFSETS) && withGroups)
                    || (name.equals(InternalTopics.REMOTE) && topic.tiering().isEnabled())) {
                needed.put(each.id(), each);
            }
        }
        List<ObjectStoreException> damage = new ArrayList<>();
        source.forEach(
                        saved.checkpoint(),
                        log -> Optional.ofNullable(needed.get(SavedLogs.id(log).topic()))
                                .ifPresent(owner -> logs.computeIfAbsent(owner.name(), first -> new ArrayList<>())
                                        .add(log)),
                        damage::add)
                .join();
        // The index of other topics may be damaged.
        if (!damage.isEmpty() && !needed.values().stream().allMatch(this::isWhole)) {
            throw damage.get(0);
        }
        logs.values().forEach(partitions -> partitions.sort(Comparator.comparingInt(SavedLog::getPartition)));
    }

    private boolean isWhole(TopicImage needed) {
        List<SavedLog> found = logs(needed.name());
        return found.size() == needed.partitions().size()
                && found.stream().flatMap(log -> log.getBatchesList().stream()).noneMatch(SavedBatches::hasPage);
    }

    Loaded checkpoint() {
        return saved;
    }

    TopicImage image() {
        return topic;
    }

    /** As they were at the time of the checkpoint, on its first broker. */
    RetentionRules rules() {
        Map<String, String> configs =
                new TreeMap<>(RestoredSettings.of(saved, -1).retentionDefaults());
        configs.putAll(topic.effectiveConfigs());
        return RetentionRules.of(configs);
    }

    List<SavedLog> logs(String topicName) {
        return logs.getOrDefault(topicName, List.of());
    }

    /** Names each needed log that is older than the checkpoint. */
    List<String> stale() {
        List<String> stale = new ArrayList<>();
        logs.forEach((name, partitions) -> partitions.stream()
                .filter(SavedLog::hasStaleSinceMs)
                .forEach(log -> stale.add(name + "-" + log.getPartition()
                        + (log.getStaleSinceMs() == 0
                                ? " without a saved log"
                                : " as of " + Instant.ofEpochMilli(log.getStaleSinceMs())))));
        return stale;
    }

    /** In the order of their numbers. */
    List<SavedPartition> partitions(Map<Long, StoredTransaction> decided) {
        Invariant.check(
                logs(topic.name()).size() == topic.partitions().size(),
                "checkpoint %s lacks partitions of %s",
                saved.entry(),
                topic.name());
        SavedManifests manifests = SavedManifests.replay(source, logs(InternalTopics.REMOTE), saved.image())
                .join();
        return logs(topic.name()).stream()
                .map(log -> new SavedPartition(source, log, manifests, decided))
                .toList();
    }

    /** By producer id, the transactions that were committed, but may still lack a marker. */
    Map<Long, StoredTransaction> decidedTransactions() throws IOException {
        Map<ByteString, StoredTransaction> byId = new HashMap<>();
        replay(InternalTopics.TRANSACTION_STATE, (key, value) -> {
            StoredEndedTransaction ended = TransactionalIdValue.parseFrom(value == null ? new byte[0] : value)
                    .getEnded();
            if (ended.getCommitted() && ended.getTransaction().getParticipants().getSerializedSize() > 0) {
                byId.put(ByteString.copyFrom(key), ended.getTransaction());
            } else {
                byId.remove(ByteString.copyFrom(key));
            }
        });
        return Maps.uniqueIndex(
                byId.values(), transaction -> transaction.getProducer().getId());
    }

    /** Receives the records of an internal topic. */
    interface RecordVisitor {
        void visit(byte[] key, byte @Nullable [] value) throws IOException;
    }

    void replay(String internalTopic, RecordVisitor visitor) throws IOException {
        for (SavedLog log : logs(internalTopic)) {
            for (SavedBatches range : log.getBatchesList()) {
                for (BatchView batch : SavedPartition.read(source, range)) {
                    for (RecordReader record = RecordReader.of(batch); !batch.isControl() && record.next(); ) {
                        byte[] key = record.keyBytes();
                        if (key != null && record.offset() >= log.getStartOffset()) {
                            visitor.visit(key, record.valueBytes());
                        }
                    }
                }
            }
        }
    }
}
