package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.AddOperation;
import io.flotilla.proto.v1.DeleteRequest;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.TxnRequest;
import java.util.List;

/** Builds a transaction for {@link Kv#commit}: all its operations are applied if all its conditions hold, or none. */
public final class KvTxn {
    final TxnRequest.Builder request = TxnRequest.newBuilder();

    /**
     * The outcome of a transaction.
     *
     * @param revision the mod revision of the keys that it wrote
     * @param operations one for each operation, if it succeeded
     * @param failedCondition otherwise, the index of the first condition that did not hold
     */
    public record Result(boolean succeeded, long revision, List<Applied> operations, int failedCondition) {}

    /**
     * The outcome of an operation.
     *
     * @param sequentialKey of a sequential put
     * @param existed whether the key existed before
     * @param counter the new value, after an add
     */
    public record Applied(String sequentialKey, boolean existed, long counter) {}

    public KvTxn ifAbsent(String key) {
        return when(KeyCondition.newBuilder().setKey(key).setExists(false));
    }

    public KvTxn ifExists(String key) {
        return when(KeyCondition.newBuilder().setKey(key).setExists(true));
    }

    /** @param modRevision 0 if the key must not exist */
    public KvTxn ifRevision(String key, long modRevision) {
        return when(KeyCondition.newBuilder().setKey(key).setModRevision(modRevision));
    }

    public KvTxn ifValue(String key, byte[] value) {
        return when(KeyCondition.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)));
    }

    public KvTxn ifHeld(KvLock lock) {
        return when(KeyCondition.newBuilder().setHolds(lock.message()));
    }

    private KvTxn when(KeyCondition.Builder condition) {
        request.addConditions(condition);
        return this;
    }

    /** @param lease the id of a lease whose end deletes the key; 0 for none */
    public KvTxn put(String key, byte[] value, long lease) {
        return put(key, value, lease, false);
    }

    public KvTxn put(String key, byte[] value) {
        return put(key, value, 0);
    }

    /** Creates a key from the prefix and the transaction's revision, in 19 digits. */
    public KvTxn putSequential(String prefix, byte[] value, long lease) {
        return put(prefix, value, lease, true);
    }

    private KvTxn put(String key, byte[] value, long lease, boolean sequential) {
        request.addOperations(KeyOperation.newBuilder()
                .setPut(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(value))
                        .setLease(lease)
                        .setSequential(sequential)));
        return this;
    }

    public KvTxn delete(String key) {
        request.addOperations(
                KeyOperation.newBuilder().setDelete(DeleteRequest.newBuilder().setKey(key)));
        return this;
    }

    /** Adds to a key whose value is an integer in decimal. A missing key counts as 0. */
    public KvTxn add(String key, long delta) {
        request.addOperations(KeyOperation.newBuilder()
                .setAdd(AddOperation.newBuilder().setKey(key).setDelta(delta)));
        return this;
    }
}
