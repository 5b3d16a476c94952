package io.flotilla.server.backup.topic;

import com.google.common.collect.Lists;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.share.core.SharePartitionSummary;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GroupOffsetKey;
import io.flotilla.proto.internal.v1.GroupOffsetValue;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.PendingOffsetKey;
import io.flotilla.proto.internal.v1.PendingOffsetValue;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.internal.v1.SavedOffset;
import io.flotilla.proto.internal.v1.SavedSharePartition;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.SharePartitionKey;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.internal.v1.StoredTransaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The offsets and the share state that a checkpoint has for one topic. One thread. */
final class SavedGroups {
    private static final int OFFSETS_PER_PART = 200;

    /** A part is stored as one batch. */
    private static final int PAGE_BYTES_PER_PART = 256 << 10;

    private final ByteString topicId;
    private final SortedMap<String, Group> groups = new TreeMap<>();

    private static final class Group {
        final SortedMap<Integer, GroupOffsetValue> offsets = new TreeMap<>();
        final Map<PendingOffsetKey, PendingOffsetValue> committing = new HashMap<>();
        final SortedMap<Integer, ShareHead> heads = new TreeMap<>();
        final Table<Integer, Long, SharePage> pages = TreeBasedTable.create();
        List<SharePosition> redriven = List.of();
    }

    /** @param decided by producer id, the committed transactions that may lack a marker */
    SavedGroups(SavedTopic topic, Map<Long, StoredTransaction> decided) throws IOException {
        this.topicId = Ids.bytes(topic.image().id());
        topic.replay(
                InternalTopics.CONSUMER_OFFSETS,
                (key, value) -> replay(
                        GroupRecordKey.parseFrom(key),
                        Optional.ofNullable(value == null ? null : GroupRecordValue.parseFrom(value)),
                        decided));
    }

    private void replay(GroupRecordKey key, Optional<GroupRecordValue> value, Map<Long, StoredTransaction> decided) {
        GroupOffsetKey offset = key.hasPending() ? key.getPending().getOffset() : key.getOffset();
        SharePartitionKey share = key.hasSharePage() ? key.getSharePage().getPartition() : key.getShareHead();
        if (key.hasOffset() && offset.getTopicId().equals(topicId)) {
            set(group(offset.getGroup()).offsets, offset.getPartition(), value.map(GroupRecordValue::getOffset));
        } else if (key.hasPending() && offset.getTopicId().equals(topicId)) {
            StoredTransaction transaction = decided.get(key.getPending().getProducerId());
            if (transaction != null
                    && transaction.getNumber() == key.getPending().getTransactionNumber()) {
                set(group(offset.getGroup()).committing, key.getPending(), value.map(GroupRecordValue::getPending));
            }
        } else if (key.hasShareHead() && share.getTopicId().equals(topicId)) {
            set(group(share.getGroup()).heads, share.getPartition(), value.map(GroupRecordValue::getShareHead));
        } else if (key.hasSharePage() && share.getTopicId().equals(topicId)) {
            set(
                    group(share.getGroup()).pages.row(share.getPartition()),
                    key.getSharePage().getNumber(),
                    value.map(GroupRecordValue::getSharePage));
        } else if (key.hasShareGroup()) {
            String name = key.getShareGroup().getGroup();
            List<SharePosition> redriven = value.stream()
                    .flatMap(stored -> stored.getShareGroup().getRedrivenList().stream())
                    .filter(position -> position.getTopicId().equals(topicId))
                    .toList();
            if (!redriven.isEmpty() || groups.containsKey(name)) {
                group(name).redriven = redriven;
            }
        }
    }

    Set<String> names() {
        return groups.keySet();
    }

    /** By partition, the offset below which the share group had finished every record. */
    Map<Integer, Long> startOffsets(String name) {
        Group group = groups.getOrDefault(name, new Group());
        Map<Integer, Long> offsets = new TreeMap<>();
        group.heads.forEach((partition, head) -> {
            List<SharePage> pages = group.pages.row(partition).values().stream()
                    .filter(page -> page.getBaseEpoch() == head.getBaseEpoch())
                    .toList();
            var id = new PartitionId(Ids.topic(topicId), partition);
            offsets.put(
                    partition,
                    SharePartitionSummary.of(id, head.getProgress(), pages, 0).startOffset());
        });
        return offsets;
    }

    private Group group(String name) {
        return groups.computeIfAbsent(name, first -> new Group());
    }

    private static <K, V> void set(Map<K, V> map, K key, Optional<V> value) {
        value.ifPresentOrElse(present -> map.put(key, present), () -> map.remove(key));
    }

    /**
     * The state of each group that has any, in parts that fit a request.
     *
     * @param ends by partition. A group can be ahead of a stale log, and would then skip new records
     */
    SortedMap<String, List<SavedGroupState>> parts(List<Long> ends) {
        SortedMap<String, List<SavedGroupState>> parts = new TreeMap<>();
        groups.forEach((name, group) -> {
            List<SavedGroupState> own = new ArrayList<>(offsetParts(group, ends));
            group.heads.forEach((partition, head) -> own.addAll(shareParts(group, partition, head)));
            group.redriven.forEach(position ->
                    own.add(SavedGroupState.newBuilder().setRedriven(position).build()));
            if (!own.isEmpty()) {
                parts.put(name, own);
            }
        });
        return parts;
    }

    private static List<SavedGroupState> offsetParts(Group group, List<Long> ends) {
        SortedMap<Integer, GroupOffsetValue> values = new TreeMap<>(group.offsets);
        group.committing.entrySet().stream()
                .sorted(Comparator.comparingLong(pending -> pending.getValue().getOrder()))
                .forEach(pending -> values.put(
                        pending.getKey().getOffset().getPartition(),
                        pending.getValue().getOffset()));
        List<SavedOffset> offsets = new ArrayList<>();
        values.headMap(ends.size())
                .forEach((partition, value) -> offsets.add(SavedOffset.newBuilder()
                        .setPartition(partition)
                        .setOffset(Math.min(value.getOffset(), ends.get(partition)))
                        .setMetadata(value.getMetadata())
                        .build()));
        return Lists.partition(offsets, OFFSETS_PER_PART).stream()
                .map(some -> SavedGroupState.newBuilder().addAllOffsets(some).build())
                .toList();
    }

    /** A leader forgets what its log does not have, so the head needs no limit. */
    private static List<SavedGroupState> shareParts(Group group, int partition, ShareHead head) {
        List<SavedGroupState> parts = new ArrayList<>();
        var part = SavedSharePartition.newBuilder().setPartition(partition).setHead(head);
        long bytes = 0;
        for (SharePage page : group.pages.row(partition).values()) {
            if (page.getBaseEpoch() == head.getBaseEpoch()) {
                if (bytes >= PAGE_BYTES_PER_PART) {
                    parts.add(SavedGroupState.newBuilder().setShare(part).build());
                    part.clearPages();
                    bytes = 0;
                }
                part.addPages(page);
                bytes += page.getSerializedSize();
            }
        }
        parts.add(SavedGroupState.newBuilder().setShare(part).build());
        return parts;
    }
}
