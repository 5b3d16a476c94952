package io.flotilla.broker.coordinator.kv.core;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.TxnBatchRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import java.nio.charset.StandardCharsets;

/** The fixed limits of the key-value store. Each check throws a FlotillaException for an invalid request. */
public final class KvLimits {
    public static final int VALUE_BYTES_MAX = 256 << 10;
    public static final int TXN_BYTES_MAX = 1 << 20;

    /** A page or a poll ends with the entry or change that reaches this size. */
    public static final int PAGE_BYTES = 1 << 20;

    static final int PAGE_ENTRIES_MAX = 1_000;
    static final int LEASE_KEYS_MAX = 1_000;
    static final int TTL_MS_DEFAULT = 10_000;
    static final int SEQUENCE_DIGITS = 19;

    private static final int KEY_BYTES_MAX = 1_024;
    private static final int TXN_ITEMS_MAX = 128;
    private static final int REQUEST_ID_BYTES_MAX = 64;
    private static final int TTL_MS_MIN = 1_000;
    private static final int TTL_MS_MAX = 3_600_000;

    private KvLimits() {}

    public static void checkKey(String key) {
        checkKey("key", key, 1, KEY_BYTES_MAX);
    }

    public static void checkPrefix(String prefix) {
        checkKey("prefix", prefix, 0, KEY_BYTES_MAX);
    }

    private static void checkLockName(String name) {
        checkKey("lock name", name, 1, KEY_BYTES_MAX - SEQUENCE_DIGITS - 1);
    }

    private static void checkKey(String field, String key, int bytesMin, int bytesMax) {
        checkRange(
                "the length of the " + field + " in bytes",
                key.getBytes(StandardCharsets.UTF_8).length,
                bytesMin,
                bytesMax);
        for (int i = 0; i < key.length(); i++) {
            if (Character.isISOControl(key.charAt(i))) {
                throw invalid("the " + field + " has a control character at index " + i + "; remove or encode it");
            }
        }
    }

    public static void check(ListRequest request) {
        checkPrefix(request.getPrefix());
        checkKey("start_after key", request.getStartAfter(), 0, KEY_BYTES_MAX);
        checkRange("limit", request.getLimit(), 0, PAGE_ENTRIES_MAX);
        checkRange("revision", request.getRevision(), 0, Long.MAX_VALUE);
    }

    public static void check(WatchKeysRequest request) {
        checkKey("key", request.getKey(), request.getPrefix() ? 0 : 1, KEY_BYTES_MAX);
        checkRange("after_revision", request.getAfterRevision(), 0, Long.MAX_VALUE);
    }

    public static void check(GrantLeaseRequest request) {
        if (request.getTtlMs() != 0) {
            checkRange("ttl_ms", request.getTtlMs(), TTL_MS_MIN, TTL_MS_MAX);
        }
    }

    public static void check(LockRequest request) {
        checkLockName(request.getName());
        checkValue(request.getName(), request.getValue());
        checkRange("wait_ms", request.getWaitMs(), 0, Long.MAX_VALUE);
        checkRequestId(request.getRequestIdBytes());
        if (request.getLease() == 0) {
            throw invalid("a lock needs a lease; get one with GrantLease");
        }
    }

    public static void check(LockToken lock) {
        checkLockName(lock.getName());
        checkRange("the lock's token", lock.getToken(), 1, Long.MAX_VALUE);
    }

    public static void check(TxnRequest request) {
        checkRange("the number of conditions", request.getConditionsCount(), 0, TXN_ITEMS_MAX);
        checkRange("the number of operations", request.getOperationsCount(), 1, TXN_ITEMS_MAX);
        checkRequestId(request.getRequestIdBytes());
        if (request.hasKnownRevision() && request.getRequestId().isEmpty()) {
            throw invalid("known_revision needs a request_id");
        }
        request.getConditionsList().forEach(KvLimits::check);
        request.getOperationsList().forEach(KvLimits::check);
        checkSize("the transaction", request.getSerializedSize(), TXN_BYTES_MAX, "split it");
    }

    public static void check(TxnBatchRequest request) {
        checkRange("the number of transactions", request.getTransactionsCount(), 1, TXN_ITEMS_MAX);
    }

    private static void check(KeyCondition condition) {
        switch (condition.getTestCase()) {
            case EXISTS, MOD_REVISION, VALUE -> checkKey(condition.getKey());
            case HOLDS -> check(condition.getHolds());
            case TEST_NOT_SET -> throw invalid("a condition is empty; set exists, mod_revision, value or holds");
        }
    }

    private static void check(KeyOperation operation) {
        if (operation.getKindCase() == KeyOperation.KindCase.KIND_NOT_SET) {
            throw invalid("an operation is empty; set put, delete or add");
        }
        checkKey(
                "key", keyOf(operation), 1, KEY_BYTES_MAX - (operation.getPut().getSequential() ? SEQUENCE_DIGITS : 0));
        checkValue(keyOf(operation), operation.getPut().getValue());
    }

    /** The key that an operation names, without the suffix of a sequential put. */
    public static String keyOf(KeyOperation operation) {
        return switch (operation.getKindCase()) {
            case PUT -> operation.getPut().getKey();
            case DELETE -> operation.getDelete().getKey();
            case ADD, KIND_NOT_SET -> operation.getAdd().getKey();
        };
    }

    private static void checkValue(String key, ByteString value) {
        if (value.size() > VALUE_BYTES_MAX) {
            checkSize("the value of '" + key + "'", value.size(), VALUE_BYTES_MAX, "store it in a topic instead");
        }
    }

    private static void checkRequestId(ByteString id) {
        checkRange("the length of request_id in bytes", id.size(), 0, REQUEST_ID_BYTES_MAX);
    }

    private static void checkSize(String what, int bytes, int bytesMax, String remedy) {
        if (bytes > bytesMax) {
            throw error(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    what + " has " + bytes + " bytes, over the limit of " + bytesMax + "; " + remedy);
        }
    }

    private static void checkRange(String what, long value, long min, long max) {
        if (value < min || value > max) {
            throw invalid(what + " is " + value + "; use "
                    + (max == Long.MAX_VALUE ? "at least " + min : min + " to " + max));
        }
    }

    static FlotillaException invalid(String message) {
        return error(ErrorCode.INVALID_REQUEST, message);
    }

    static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
