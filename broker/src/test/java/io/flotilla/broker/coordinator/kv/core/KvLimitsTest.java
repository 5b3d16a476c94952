package io.flotilla.broker.coordinator.kv.core;

import static io.flotilla.broker.coordinator.kv.core.KvFixture.add;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.delete;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.put;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.TxnBatchRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.WatchKeysRequest;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class KvLimitsTest {
    static Stream<Arguments> limits() {
        return Stream.of(
                limit("key", 1, 1_024, n -> KvLimits.checkKey("k".repeat(n))),
                limit("prefix", 0, 1_024, n -> KvLimits.checkPrefix("k".repeat(n))),
                limit(
                        "prefix",
                        0,
                        1_024,
                        n -> KvLimits.check(ListRequest.newBuilder()
                                .setPrefix("k".repeat(n))
                                .build())),
                limit(
                        "start_after",
                        0,
                        1_024,
                        n -> KvLimits.check(ListRequest.newBuilder()
                                .setStartAfter("k".repeat(n))
                                .build())),
                limit(
                        "limit",
                        0,
                        1_000,
                        n -> KvLimits.check(ListRequest.newBuilder().setLimit(n).build())),
                limit(
                        "key",
                        1,
                        1_024,
                        n -> KvLimits.check(WatchKeysRequest.newBuilder()
                                .setKey("k".repeat(n))
                                .build())),
                limit(
                        "ttl_ms",
                        1_000,
                        3_600_000,
                        n -> KvLimits.check(
                                GrantLeaseRequest.newBuilder().setTtlMs(n).build())),
                limit(
                        "lock name",
                        1,
                        1_004,
                        n -> KvLimits.check(lock().setName("k".repeat(n)).build())),
                limit(
                        "request_id",
                        0,
                        64,
                        n -> KvLimits.check(lock().setRequestId("r".repeat(n)).build())),
                limit(
                        "value",
                        0,
                        262_144,
                        n -> KvLimits.check(lock().setValue(ByteString.copyFrom(new byte[n]))
                                .build())));
    }

    static Stream<Arguments> transactionLimits() {
        return Stream.of(
                limit(
                        "request_id",
                        0,
                        64,
                        n -> KvLimits.check(
                                txn(delete("k")).setRequestId("r".repeat(n)).build())),
                limit(
                        "value",
                        0,
                        262_144,
                        n -> KvLimits.check(txn(put("k", "v".repeat(n), 0)).build())),
                limit(
                        "key",
                        1,
                        1_024,
                        n -> KvLimits.check(txn(delete("k".repeat(n))).build())),
                limit("key", 1, 1_005, n -> {
                    var request = txn(put("k".repeat(n), "", 0));
                    request.getOperationsBuilder(0).getPutBuilder().setSequential(true);
                    KvLimits.check(request.build());
                }),
                limit("key", 1, 1_024, n -> check(List.of(exists("k".repeat(n))))),
                limit("lock name", 1, 1_004, n -> check(List.of(holds("k".repeat(n), 1)))),
                limit("conditions", 0, 128, n -> check(Collections.nCopies(n, exists("k")))),
                limit(
                        "operations",
                        1,
                        128,
                        n -> KvLimits.check(TxnRequest.newBuilder()
                                .addAllOperations(Collections.nCopies(n, add("k", 1)))
                                .build())),
                limit(
                        "transactions",
                        1,
                        128,
                        n -> KvLimits.check(TxnBatchRequest.newBuilder()
                                .addAllTransactions(
                                        Collections.nCopies(n, txn(delete("k")).build()))
                                .build())));
    }

    @ParameterizedTest(name = "{0}: {1} to {2}")
    @MethodSource({"limits", "transactionLimits"})
    void aLimitIncludesBothOfItsEnds(String field, int min, int max, IntConsumer check) {
        check.accept(min);
        check.accept(max);

        assertThatThrownBy(() -> check.accept(max + 1)).hasMessageContainingAll(field, "" + (max + 1), "" + max);
        if (min > 0) {
            assertThatThrownBy(() -> check.accept(min - 1)).hasMessageContaining(field);
        }
    }

    @Test
    void anInvalidFieldIsNamed() {
        KeyOperation large = put("k", "v".repeat(262_144), 0);
        Map<String, Runnable> checks = Map.of(
                "control character at index 1", () -> KvLimits.checkKey("a\n"),
                "revision is -1",
                        () -> KvLimits.check(
                                ListRequest.newBuilder().setRevision(-1).build()),
                "after_revision is -1",
                        () -> KvLimits.check(WatchKeysRequest.newBuilder()
                                .setPrefix(true)
                                .setAfterRevision(-1)
                                .build()),
                "wait_ms is -1", () -> KvLimits.check(lock().setWaitMs(-1).build()),
                "needs a lease", () -> KvLimits.check(lock().clearLease().build()),
                "token is 0", () -> check(List.of(holds("l", 0))),
                "needs a request_id",
                        () -> KvLimits.check(
                                txn(delete("k")).setKnownRevision(1).build()),
                "condition is empty", () -> check(List.of(KeyCondition.getDefaultInstance())),
                "operation is empty",
                        () -> KvLimits.check(
                                txn(KeyOperation.getDefaultInstance()).build()),
                "limit of 1048576",
                        () -> KvLimits.check(txn(large, large, large, large).build()));

        checks.forEach(
                (message, check) -> assertThatThrownBy(check::run, message).hasMessageContaining(message));
    }

    private static Arguments limit(String field, int min, int max, IntConsumer check) {
        return Arguments.of(field, min, max, check);
    }

    private static LockRequest.Builder lock() {
        return LockRequest.newBuilder().setName("l").setLease(1);
    }

    private static TxnRequest.Builder txn(KeyOperation... operations) {
        return TxnRequest.newBuilder().addAllOperations(List.of(operations));
    }

    private static void check(List<KeyCondition> conditions) {
        KvLimits.check(txn(delete("k")).addAllConditions(conditions).build());
    }

    private static KeyCondition exists(String key) {
        return KeyCondition.newBuilder().setKey(key).setExists(true).build();
    }

    private static KeyCondition holds(String lock, long token) {
        return KeyCondition.newBuilder()
                .setHolds(LockToken.newBuilder().setName(lock).setToken(token))
                .build();
    }
}
