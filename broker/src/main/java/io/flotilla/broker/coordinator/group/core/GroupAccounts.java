package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.GroupKey;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Charges each consumer and share group of one offsets partition to its owner in the broker's {@link GroupQuota}. The
 * owner is the first principal that writes to the group. One thread.
 */
public final class GroupAccounts {
    /** A key is a oneof, so its first byte tells its kind. */
    private static final int OWNER_TAG =
            (GroupRecordKey.OWNER_FIELD_NUMBER << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final GroupQuota quota;
    private final List<GroupQuota.Resource> resources;

    /** Has the groups that use something, or have an owner. */
    private final Map<String, Account> byGroup = new LinkedHashMap<>();

    /** The groups whose owner's record may have to be written or deleted. */
    private final Set<String> unsettled = new TreeSet<>();

    private long caller = NO_OWNER;

    private final class Account {
        /** In the order of {@link GroupAccounts#resources}. */
        final long[] used = new long[resources.size()];

        long owner = NO_OWNER;
        boolean stored;

        boolean groupExists() {
            return used[0] > 0;
        }

        void transferTo(long next) {
            for (int i = 0; i < used.length; i++) {
                resources.get(i).add(next, used[i]);
                resources.get(i).add(owner, -used[i]);
            }
            owner = next;
        }
    }

    public GroupAccounts(GroupQuota quota) {
        this.quota = quota;
        this.resources = List.of(quota.groups(), quota.memberBytes(), quota.offsetBytes());
    }

    public GroupQuota quota() {
        return quota;
    }

    /** Until {@link #takeRecords}, a group without an owner gets this one when it is charged. */
    public void actFor(long owner) {
        caller = owner;
    }

    public Optional<FlotillaError> check(GroupQuota.Resource resource, String group, long growth) {
        return resource.check(ownerOf(group), growth);
    }

    /** Whether the group's owner holds more than it may. */
    public boolean exceeds(GroupQuota.Resource resource, String group) {
        return resource.isExceededBy(ownerOf(group));
    }

    private long ownerOf(String group) {
        Account account = byGroup.get(group);
        return account == null || account.owner == NO_OWNER ? caller : account.owner;
    }

    /** Charges the group regardless of the limit. */
    public void add(GroupQuota.Resource resource, String group, long amount) {
        if (amount == 0 && caller == NO_OWNER) {
            return;
        }
        Account account = byGroup.computeIfAbsent(group, name -> new Account());
        if (account.owner == NO_OWNER && caller != NO_OWNER) {
            account.transferTo(caller);
        }
        account.used[resources.indexOf(resource)] += amount;
        resource.add(account.owner, amount);
        onChanged(group, account);
    }

    private void onChanged(String group, Account account) {
        if (account.owner != NO_OWNER && !(account.stored && account.groupExists())) {
            unsettled.add(group);
            return;
        }
        unsettled.remove(group);
        if (!account.groupExists() && Arrays.stream(account.used).allMatch(used -> used == 0)) {
            byGroup.remove(group);
        }
    }

    /** Ignores all but the records of owners. The order between keys does not matter. */
    public void replay(CoordinatorRecord record) {
        if (record.key().length == 0 || record.key()[0] != OWNER_TAG) {
            return;
        }
        try {
            byte[] value = record.value();
            store(
                    GroupRecordKey.parseFrom(record.key()).getOwner().getGroup(),
                    value == null ? NO_OWNER : GroupRecordValue.parseFrom(value).getOwner());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid owner record in __consumer_offsets: " + e.getMessage(), e);
        }
    }

    private void store(String group, long owner) {
        Account account = byGroup.computeIfAbsent(group, name -> new Account());
        account.transferTo(owner);
        account.stored = owner != NO_OWNER;
        onChanged(group, account);
    }

    /** Ends an operation. Returns the records of new owners, and tombstones for those of deleted groups. */
    public List<CoordinatorRecord> takeRecords() {
        caller = NO_OWNER;
        List<CoordinatorRecord> records = new ArrayList<>();
        while (!unsettled.isEmpty()) {
            String group = unsettled.iterator().next();
            Account account = Objects.requireNonNull(byGroup.get(group));
            long owner = account.groupExists() ? account.owner : NO_OWNER;
            if (account.stored || owner != NO_OWNER) {
                records.add(encode(group, owner));
            }
            store(group, owner);
        }
        return records;
    }

    private static CoordinatorRecord encode(String group, long owner) {
        var key = GroupRecordKey.newBuilder().setOwner(GroupKey.newBuilder().setGroup(group));
        var value = GroupRecordValue.newBuilder().setOwner(owner);
        return new CoordinatorRecord(
                key.build().toByteArray(),
                owner == NO_OWNER ? null : value.build().toByteArray());
    }

    /** Releases all of this partition's usage from the quota. Safe to repeat. */
    public void release() {
        for (Account account : byGroup.values()) {
            for (int i = 0; i < account.used.length; i++) {
                resources.get(i).add(account.owner, -account.used[i]);
            }
        }
        byGroup.clear();
        unsettled.clear();
    }
}
