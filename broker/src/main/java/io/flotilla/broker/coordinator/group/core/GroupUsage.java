package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicGroup;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Charges the groups of one offsets partition to the broker's {@link GroupQuota}. Sizes are estimates of retained heap,
 * rounded up. One thread.
 */
final class GroupUsage {
    /** A member with its session and up to {@link #FREE_ID_CHARS} of ids. */
    static final int MEMBER_BYTES = 3_072;

    private static final int FREE_ID_CHARS = 1_200;

    /** The member, its target and its session may each hold a copy of the member id. */
    private static final int MEMBER_ID_COPIES = 3;

    /** A subscribed partition: its entries in the target, the assignment, the owned set and the owner index. */
    static final int PARTITION_BYTES = 384;

    /** An offset with up to {@link #FREE_METADATA_CHARS} of metadata. */
    static final int OFFSET_BYTES = 256;

    /** Short metadata may vary in length between commits without counting as growth. */
    private static final int FREE_METADATA_CHARS = 32;

    private static final int TOPIC_NAME_OVERHEAD_BYTES = 88;

    /** A classic group's entry in {@link Group#partitionCounts}. For others, a partition or an offset covers it. */
    private static final int PARTITION_COUNT_BYTES = 96;

    private final GroupAccounts accounts;
    private final GroupQuota quota;

    /** Subscribed partitions by group. Kept while the group has members, so a rebalance needs no new quota. */
    private final Map<String, Integer> reserved = new TreeMap<>();

    private final Map<String, Allowance> allowances = new TreeMap<>();

    private final Map<String, ClassicUse> classic = new TreeMap<>();

    /** The heap bytes used by a classic group, and by its average member. */
    private record ClassicUse(long bytes, long memberBytes) {
        static final ClassicUse NONE = new ClassicUse(0, 0);

        /** During a rebalance, both the stored generation and the next one are in memory. */
        static final int COPIES = 2;
    }

    /**
     * The memory that a group may use regardless of the limit. A failover can put a broker over its limit, and
     * consumers must still be able to restart: a group may grow back to its size at the failover, plus one member for a
     * rolling restart. Only loading a group raises allowances, so clients cannot inflate them.
     */
    private final class Allowance {
        private final Group group;
        private long overflowsSeen = quota.memberBytes().overflows();
        private long allowedBytes;

        Allowance(Group group) {
            this.group = group;
        }

        /** Must precede each change of the group's size. */
        void update() {
            if (overflowsSeen != quota.memberBytes().overflows()) {
                overflowsSeen = quota.memberBytes().overflows();
                long largestMember = Math.max(
                        memberSizes().max().orElse(0), classicUse(group.name()).memberBytes());
                allowedBytes = Math.max(allowedBytes, heldBytes() + largestMember);
            }
        }

        boolean covers(long growthBytes) {
            update();
            return allowedBytes > 0 && heldBytes() + growthBytes <= allowedBytes;
        }

        private long heldBytes() {
            return (long) PARTITION_BYTES * reserved.getOrDefault(group.name(), 0)
                    + memberSizes().sum()
                    + classicUse(group.name()).bytes();
        }

        private LongStream memberSizes() {
            return group.members().entrySet().stream()
                    .mapToLong(member -> bytes(group.name(), member.getKey(), member.getValue()));
        }
    }

    GroupUsage(GroupAccounts accounts) {
        this.accounts = accounts;
        this.quota = accounts.quota();
    }

    /** Checks that a group exists or may be created. */
    Optional<FlotillaError> checkGroup(String name, @Nullable Group group) {
        return accounts.check(quota.groups(), name, group == null ? 1 : 0);
    }

    Optional<FlotillaError> checkOffsets(String group, long growthBytes) {
        return accounts.check(quota.offsetBytes(), group, growthBytes);
    }

    /** Checks a join or a new subscription, and reserves the subscribed partitions if it fits. */
    Optional<FlotillaError> admitMember(String group, long growthBytes, int partitions) {
        return tryReserve(group, Math.max(partitions, reserved.getOrDefault(group, 0)), growthBytes);
    }

    Optional<FlotillaError> admitClassic(String group, long growthBytes) {
        return tryReserve(group, 0, ClassicUse.COPIES * growthBytes);
    }

    /** Accounts for the size of a classic group after an input. */
    void chargeClassic(Group group, ClassicGroup now) {
        allowances.computeIfAbsent(group.name(), name -> new Allowance(group)).update();
        Map<TopicId, Integer> counts = group.partitionCounts();
        long bytes = ClassicUse.COPIES * now.sizeBytes()
                + (counts == null || now.memberCount() == 0 ? 0 : (long) PARTITION_COUNT_BYTES * counts.size());
        accounts.add(
                quota.memberBytes(),
                group.name(),
                bytes - classicUse(group.name()).bytes());
        if (bytes == 0) {
            classic.remove(group.name());
        } else {
            classic.put(group.name(), new ClassicUse(bytes, bytes / Math.max(1, now.memberCount())));
        }
    }

    private ClassicUse classicUse(String group) {
        return classic.getOrDefault(group, ClassicUse.NONE);
    }

    /** Sets the group's reservation to the partitions of its next assignment; false if they do not fit. */
    boolean admitAssignment(String group, int partitions) {
        return tryReserve(group, partitions, 0).isEmpty();
    }

    private Optional<FlotillaError> tryReserve(String group, int partitions, long otherGrowthBytes) {
        long growthBytes = reservationGrowth(group, partitions) + otherGrowthBytes;
        Allowance allowance = allowances.get(group);
        Optional<FlotillaError> error = allowance != null && allowance.covers(growthBytes)
                ? Optional.empty()
                : accounts.check(quota.memberBytes(), group, growthBytes);
        if (error.isEmpty()) {
            reserve(group, partitions);
        }
        return error;
    }

    /** Reserves the partitions of a loaded group regardless of the limit. */
    void onLoad(Group group, int partitions) {
        reserve(group.name(), partitions);
        allowances.put(group.name(), new Allowance(group)); // sizes seen during replay do not count
        quota.memberBytes().onLoad();
    }

    void onDelete(String group) {
        allowances.remove(group);
    }

    /** Sets the group's reservation regardless of the limit. */
    void reserve(String group, int partitions) {
        accounts.add(quota.memberBytes(), group, reservationGrowth(group, partitions));
        if (partitions == 0) {
            reserved.remove(group);
        } else {
            reserved.put(group, partitions);
        }
    }

    private long reservationGrowth(String group, int partitions) {
        return (long) PARTITION_BYTES * (partitions - reserved.getOrDefault(group, 0));
    }

    /** Accounts for a change that is about to be applied to the group. */
    void charge(Group group, StateChange change) {
        if (change instanceof StateChange.Member member) {
            allowances
                    .computeIfAbsent(group.name(), name -> new Allowance(group))
                    .update();
            String id = member.memberId();
            accounts.add(
                    quota.memberBytes(),
                    group.name(),
                    bytes(group.name(), id, member.value()) - bytes(group.name(), id, group.member(id)));
        } else if (change instanceof StateChange.Classic tombstone && tombstone.value() == null) {
            // Only pending member ids can still be charged.
            accounts.add(
                    quota.memberBytes(), group.name(), -classicUse(group.name()).bytes());
            classic.remove(group.name());
        } else if (change instanceof StateChange.Offset offset) {
            StoredOffset value = offset.value();
            accounts.add(
                    quota.offsetBytes(),
                    group.name(),
                    offsetGrowth(group, offset.partition(), value == null ? null : value.metadata()));
        } else if (change instanceof StateChange.Pending pending) {
            accounts.add(
                    quota.offsetBytes(),
                    group.name(),
                    pendingSize(pending.value())
                            - pendingSize(
                                    group.pending().of(pending.partition()).get(pending.transaction())));
        }
    }

    void count(String group, int delta) {
        accounts.add(quota.groups(), group, delta);
    }

    /** Releases all of this partition's usage from the quota. */
    void release() {
        accounts.release();
        reserved.clear();
    }

    /** Bytes added by storing an offset with this metadata; null metadata deletes the offset. */
    static long offsetGrowth(@Nullable Group group, PartitionId partition, @Nullable String metadata) {
        StoredOffset stored = group == null ? null : group.offsets().get(partition);
        return (metadata == null ? 0 : offsetSize(metadata)) - (stored == null ? 0 : offsetSize(stored.metadata()));
    }

    /** A pending offset is in two indexes. */
    static long pendingSize(PendingOffsets.@Nullable Value value) {
        return value == null ? 0 : OFFSET_BYTES + offsetSize(value.offset().metadata());
    }

    private static long offsetSize(String metadata) {
        return OFFSET_BYTES + (long) Character.BYTES * Math.max(0, metadata.length() - FREE_METADATA_CHARS);
    }

    static long bytes(String group, String memberId, @Nullable StoredMember member) {
        return member == null ? 0 : bytes(group, memberId, member.config());
    }

    static long bytes(String group, String memberId, StoredMember.MemberConfig config) {
        Subscription subscription = config.subscription();
        int idChars = group.length()
                + MEMBER_ID_COPIES * memberId.length()
                + config.instanceId().orElse("").length()
                + config.rack().orElse("").length()
                + config.clientId().length();
        long chars = Math.max(0L, idChars - FREE_ID_CHARS)
                + subscription.regex().orElse("").length();
        long bytes = MEMBER_BYTES + Character.BYTES * chars;
        for (String topic : subscription.topics()) {
            bytes += TOPIC_NAME_OVERHEAD_BYTES + topic.length();
        }
        return bytes;
    }
}
