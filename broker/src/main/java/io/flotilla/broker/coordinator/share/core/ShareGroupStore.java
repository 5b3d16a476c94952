package io.flotilla.broker.coordinator.share.core;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.group.core.GroupAccounts;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GroupKey;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.ShareEpochKey;
import io.flotilla.proto.internal.v1.ShareGroupValue;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.SharePageKey;
import io.flotilla.proto.internal.v1.SharePartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The share groups' records of one offsets partition, in memory and charged to the group quota. One thread. */
final class ShareGroupStore {

    /** Heap estimates, rounded up. */
    static final int HEAD_BYTES = 512;

    private static final int PAGE_BYTES = 96;
    private static final int POSITION_BYTES = 128;

    private final GroupAccounts accounts;

    /** Has an entry while a group has any record. */
    final NavigableMap<String, NavigableMap<PartitionId, StoredSharePartition>> groups = new TreeMap<>();

    /** The groups' records, where they are not empty. */
    private final Map<String, ShareGroupValue> values = new TreeMap<>();

    private List<CoordinatorRecord> written = new ArrayList<>();
    private long lastEpoch;

    ShareGroupStore(GroupAccounts accounts) {
        this.accounts = accounts;
    }

    /**
     * Ignores the records of other group types. The order between keys does not matter. Returns whether the record is a
     * share group's tombstone.
     */
    boolean replay(CoordinatorRecord record) {
        try {
            GroupRecordKey key = GroupRecordKey.parseFrom(record.key());
            apply(key, record.value());
            return key.hasShareGroup() && record.value() == null;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid group record in __consumer_offsets: " + e.getMessage(), e);
        }
    }

    static GroupRecordValue parse(byte[] value) {
        try {
            return GroupRecordValue.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid share record in __consumer_offsets: " + e.getMessage(), e);
        }
    }

    private void apply(GroupRecordKey key, byte @Nullable [] value) {
        int before = groups.size();
        if (key.hasShareGroup()) {
            setValue(
                    key.getShareGroup().getGroup(),
                    value == null
                            ? ShareGroupValue.getDefaultInstance()
                            : parse(value).getShareGroup());
        }
        if (key.hasShareEpoch() && value != null) {
            lastEpoch = parse(value).getShareEpoch();
        } else if (key.hasShareGroup() && value == null) {
            groups.computeIfPresent(
                    key.getShareGroup().getGroup(), (name, partitions) -> partitions.isEmpty() ? null : partitions);
        } else if (key.hasShareGroup()) {
            groups.putIfAbsent(key.getShareGroup().getGroup(), new TreeMap<>());
        } else if (key.hasShareHead()) {
            update(key.getShareHead(), value != null, partition -> {
                charge(groupOf(key), (value == null ? 0 : HEAD_BYTES) - (partition.head == null ? 0 : HEAD_BYTES));
                partition.head = value == null ? null : parse(value).getShareHead();
            });
        } else if (key.hasSharePage()) {
            long number = key.getSharePage().getNumber();
            update(
                    key.getSharePage().getPartition(),
                    value != null,
                    partition -> charge(
                            groupOf(key),
                            pageBytes(value)
                                    - pageBytes(
                                            value == null
                                                    ? partition.pages.remove(number)
                                                    : partition.pages.put(number, value))));
        }
        if (groups.size() != before) {
            accounts.add(accounts.quota().groups(), groupOf(key), groups.size() - before);
        }
    }

    private void setValue(String group, ShareGroupValue value) {
        charge(
                group,
                (long) POSITION_BYTES * (value.getRedrivenCount() - value(group).getRedrivenCount()));
        values.compute(group, (name, old) -> value.getRedrivenCount() == 0 ? null : value);
    }

    ShareGroupValue value(String group) {
        return values.getOrDefault(group, ShareGroupValue.getDefaultInstance());
    }

    private void update(SharePartitionKey key, boolean create, Consumer<StoredSharePartition> change) {
        var id = new PartitionId(Ids.topic(key.getTopicId()), key.getPartition());
        var partitions =
                create ? groups.computeIfAbsent(key.getGroup(), name -> new TreeMap<>()) : groups.get(key.getGroup());
        if (partitions != null) {
            StoredSharePartition partition = partitions.computeIfAbsent(id, absent -> new StoredSharePartition());
            change.accept(partition);
            if (partition.head == null && partition.pages.isEmpty()) {
                partitions.remove(id);
            }
        }
    }

    private static long pageBytes(byte @Nullable [] value) {
        return value == null ? 0 : (long) PAGE_BYTES + value.length;
    }

    private void charge(String group, long bytes) {
        accounts.add(accounts.quota().offsetBytes(), group, bytes);
    }

    private static String groupOf(GroupRecordKey key) {
        return switch (key.getKindCase()) {
            case SHARE_HEAD -> key.getShareHead().getGroup();
            case SHARE_PAGE -> key.getSharePage().getPartition().getGroup();
            default -> key.getShareGroup().getGroup();
        };
    }

    @Nullable
    StoredSharePartition get(String group, PartitionId id) {
        var partitions = groups.get(group);
        return partitions == null ? null : partitions.get(id);
    }

    /**
     * A state epoch that this offsets partition has never issued, not even to a deleted group.
     *
     * @param floor skips the epochs that a restore has forgotten, whose receipts would match new locks
     */
    long nextEpoch(long floor) {
        write(
                GroupRecordKey.newBuilder().setShareEpoch(ShareEpochKey.getDefaultInstance()),
                GroupRecordValue.newBuilder().setShareEpoch(Math.max(lastEpoch, floor) + 1));
        return lastEpoch;
    }

    void writeGroup(String group, boolean exists) {
        write(
                GroupRecordKey.newBuilder().setShareGroup(GroupKey.newBuilder().setGroup(group)),
                exists ? GroupRecordValue.newBuilder().setShareGroup(ShareGroupValue.getDefaultInstance()) : null);
    }

    void writeGroup(String group, ShareGroupValue.Builder value) {
        write(
                GroupRecordKey.newBuilder().setShareGroup(GroupKey.newBuilder().setGroup(group)),
                GroupRecordValue.newBuilder().setShareGroup(value));
    }

    void writeHead(String group, PartitionId id, ShareHead.@Nullable Builder head) {
        write(
                GroupRecordKey.newBuilder().setShareHead(key(group, id)),
                head == null ? null : GroupRecordValue.newBuilder().setShareHead(head));
    }

    void writePage(String group, PartitionId id, long number, SharePage.@Nullable Builder page) {
        write(
                GroupRecordKey.newBuilder()
                        .setSharePage(SharePageKey.newBuilder()
                                .setPartition(key(group, id))
                                .setNumber(number)),
                page == null ? null : GroupRecordValue.newBuilder().setSharePage(page));
    }

    private static SharePartitionKey.Builder key(String group, PartitionId id) {
        return SharePartitionKey.newBuilder()
                .setGroup(group)
                .setTopicId(Ids.bytes(id.topic()))
                .setPartition(id.partition());
    }

    private void write(GroupRecordKey.Builder key, GroupRecordValue.@Nullable Builder value) {
        GroupRecordKey built = key.build();
        byte[] bytes = value == null ? null : value.build().toByteArray();
        apply(built, bytes);
        written.add(new CoordinatorRecord(built.toByteArray(), bytes));
    }

    /** The records written since the last call. */
    List<CoordinatorRecord> takeWritten() {
        List<CoordinatorRecord> records = written;
        written = new ArrayList<>();
        return records;
    }
}
