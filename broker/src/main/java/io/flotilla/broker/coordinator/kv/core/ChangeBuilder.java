package io.flotilla.broker.coordinator.kv.core;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.v1.AddOperation;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.KeyOperationResult;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Builds the change of one revision without applying it. Methods throw a FlotillaException to reject the request. */
final class ChangeBuilder {
    /** Locks may exceed the store's limit by this fraction of it, so that a full store stops no election. */
    private static final int LOCK_RESERVE_DIVISOR = 16;

    /** A few locks with larger values would use the reserve up. */
    private static final int RESERVE_VALUE_BYTES_MAX = 1 << 10;

    final KvChange.Builder change;

    private final KvState state;
    private final KvCaller caller;
    private final long revision;
    private final Set<String> written = new TreeSet<>();
    private final Map<Long, Integer> addedByLease = new TreeMap<>();
    private long addedBytes;
    private boolean mayUseReserve;

    ChangeBuilder(KvState state, KvCaller caller, long revision) {
        this.state = state;
        this.caller = caller;
        this.revision = revision;
        this.change = KvChange.newBuilder().setRevision(revision).setPreviousRevision(state.revision());
    }

    TxnResponse txn(TxnRequest request) {
        TxnResponse.Builder response = TxnResponse.newBuilder().setRevision(revision);
        for (int i = 0; i < request.getConditionsCount(); i++) {
            if (!holds(request.getConditions(i))) {
                return response.setFailedCondition(i).build();
            }
        }
        for (KeyOperation operation : request.getOperationsList()) {
            response.addResults(
                    switch (operation.getKindCase()) {
                        case PUT -> put(operation.getPut());
                        case DELETE ->
                            KeyOperationResult.newBuilder()
                                    .setExisted(delete(operation.getDelete().getKey()));
                        case ADD, KIND_NOT_SET -> add(operation.getAdd());
                    });
        }
        return response.setSucceeded(true).build();
    }

    private boolean holds(KeyCondition condition) {
        KeyValue entry = state.keys.byName.get(condition.getKey());
        return switch (condition.getTestCase()) {
            case EXISTS -> (entry != null) == condition.getExists();
            case MOD_REVISION -> (entry == null ? 0 : entry.getModRevision()) == condition.getModRevision();
            case VALUE -> entry != null && entry.getValue().equals(condition.getValue());
            case HOLDS ->
                state.keys.holder(condition.getHolds().getName())
                        == condition.getHolds().getToken();
            case TEST_NOT_SET -> false;
        };
    }

    private KeyOperationResult.Builder put(PutRequest put) {
        String key = put.getSequential() ? Keys.sequential(put.getKey(), revision) : put.getKey();
        KeyValue before = claim(key);
        KeyValue.Builder entry = edit(key, before).setValue(put.getValue());
        if (put.getLease() != 0) {
            state.leases.require(put.getLease(), caller);
        }
        write(before, entry.getLock() ? entry : entry.setLease(put.getLease()));
        return KeyOperationResult.newBuilder()
                .setKey(put.getSequential() ? key : "")
                .setExisted(before != null);
    }

    private KeyOperationResult.Builder add(AddOperation add) {
        KeyValue before = claim(add.getKey());
        long counter;
        try {
            counter = Math.addExact(
                    before == null ? 0 : Long.parseLong(before.getValue().toStringUtf8()), add.getDelta());
        } catch (NumberFormatException e) {
            throw KvLimits.invalid("the value of '" + add.getKey()
                    + "' is not a 64-bit integer in decimal; put one, or delete the key");
        } catch (ArithmeticException e) {
            throw KvLimits.invalid("adding " + add.getDelta() + " to '" + add.getKey() + "' would overflow 64 bits");
        }
        write(before, edit(add.getKey(), before).setValue(ByteString.copyFromUtf8(Long.toString(counter))));
        return KeyOperationResult.newBuilder().setExisted(before != null).setCounter(counter);
    }

    /** Returns whether the key exists. */
    boolean delete(String key) {
        KeyValue before = claim(key);
        if (before != null) {
            addedBytes -= Keys.heapBytes(before);
            addedByLease.merge(before.getLease(), -1, Integer::sum);
            change.addEvents(KeyEvent.newBuilder()
                    .setDeleted(true)
                    .setEntry(KeyValue.newBuilder()
                            .setKey(key)
                            .setModRevision(revision)
                            .setLock(before.getLock())));
        }
        return before != null;
    }

    /** Joins a lock's queue. The revision is the token. */
    void enqueue(LockRequest request) {
        mayUseReserve = request.getValue().size() <= RESERVE_VALUE_BYTES_MAX;
        String key = Keys.lockKey(request.getName(), revision);
        write(
                claim(key),
                edit(key, null)
                        .setValue(request.getValue())
                        .setLease(request.getLease())
                        .setLock(true));
    }

    /** Notes the places that hold their locks once the events so far are applied, and did not before. */
    void addGrants(long timeMs) {
        Set<String> deleted = new TreeSet<>();
        Set<String> released = new TreeSet<>();
        for (KeyEvent event : change.getEventsList()) {
            String key = event.getEntry().getKey();
            if (event.getEntry().getLock()) {
                String name = Keys.lockName(key);
                if (state.keys.holder(name) == 0) {
                    change.addGrantsBuilder().setKey(key).setTimeMs(timeMs);
                } else if (event.getDeleted()) {
                    deleted.add(key);
                    if (state.keys.holds(key)) {
                        released.add(name);
                    }
                }
            }
        }
        released.forEach(name -> state.keys
                .places(name)
                .filter(key -> !deleted.contains(key))
                .findFirst()
                .ifPresent(key -> change.addGrantsBuilder().setKey(key).setTimeMs(timeMs)));
    }

    private @Nullable KeyValue claim(String key) {
        if (!written.add(key)) {
            throw KvLimits.invalid("the transaction changes key '" + key + "' twice; keep one operation");
        }
        return state.keys.byName.get(key);
    }

    private KeyValue.Builder edit(String key, @Nullable KeyValue before) {
        KeyValue.Builder entry =
                before == null ? KeyValue.newBuilder().setKey(key).setCreateRevision(revision) : before.toBuilder();
        return entry.setModRevision(revision);
    }

    private void write(@Nullable KeyValue before, KeyValue.Builder builder) {
        KeyValue entry = builder.build();
        addedBytes += Keys.heapBytes(entry) - Keys.heapBytes(before);
        addedByLease.merge(before == null ? 0 : before.getLease(), -1, Integer::sum);
        addedByLease.merge(entry.getLease(), 1, Integer::sum);
        change.addEvents(KeyEvent.newBuilder().setEntry(entry)).setOwner(caller.owner());
    }

    /** Checks that the change does not grow the store or a lease beyond its limit. */
    KvChange build() {
        long bytesMax = state.keys.usage.limit();
        long reserveBytes = mayUseReserve ? bytesMax / LOCK_RESERVE_DIVISOR : 0;
        // Other keys can be above a limit that was lowered. They do not count against the reserve.
        long excessBytes = Math.min(state.keys.heapBytes() - bytesMax, state.keys.lockHeapBytes());
        if (addedBytes > 0
                && excessBytes + addedBytes > reserveBytes
                && !state.keys.usage.admits(caller.owner(), addedBytes)) {
            throw KvLimits.error(
                    ErrorCode.STORE_FULL,
                    "the store has " + state.keys.heapBytes() + " bytes, and " + addedBytes
                            + " more would exceed kv.max.bytes=" + bytesMax
                            + (mayUseReserve ? " and the reserve of " + reserveBytes + " for locks" : "")
                            + "; delete keys, or raise the limit");
        }
        addedByLease.forEach((lease, added) -> {
            int count = state.keys.ofLease(lease).size() + added;
            if (lease != 0 && count > KvLimits.LEASE_KEYS_MAX) {
                throw KvLimits.error(
                        ErrorCode.STORE_FULL,
                        "lease " + lease + " would have " + count + " keys and locks, over the limit of "
                                + KvLimits.LEASE_KEYS_MAX + "; use another lease");
            }
        });
        return change.build();
    }
}
