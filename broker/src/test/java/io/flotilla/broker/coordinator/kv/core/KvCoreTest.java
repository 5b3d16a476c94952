package io.flotilla.broker.coordinator.kv.core;

import static io.flotilla.broker.coordinator.kv.core.KvFixture.ALICE;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.add;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.delete;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.describe;
import static io.flotilla.broker.coordinator.kv.core.KvFixture.put;
import static io.flotilla.model.coordinator.QuotaUsage.NO_OWNER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.LockPlace;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.RevokeLeaseRequest;
import io.flotilla.proto.v1.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KvCoreTest {
    private final KvFixture store = new KvFixture(new KvSettings(65_536, 16_384, 1L << 30));

    @Test
    void aPrincipalThatFillsTheStoreLeavesRoomForAnotherAlsoAfterASnapshot() {
        String value = "x".repeat(6_000);
        for (int key = 0; key < 10; key++) {
            store.write("/" + key, value);
        }
        for (int write = 0; write < 100; write++) {
            store.write("/0", value);
            store.writeChunkIfDue();
        }
        assertThat(store.log.firstKey()).isGreaterThan(10);
        store.failOver();

        assertThatThrownBy(() -> store.write("/more", value)).hasMessageContaining("STORE_FULL");
        var bob = new KvCaller("User:bob", 2, false, key -> true, key -> true);
        var request = KvRequest.newBuilder().setTxn(store.txn(put("/bob", value, 0)));
        assertThat(store.handle(request, bob).getTxn().getSucceeded()).isTrue();
    }

    @Test
    void aRejectedOperationLeavesTheWholeTransactionUnapplied() {
        store.write("/text", "abc");
        store.write("/max", Long.toString(Long.MAX_VALUE));

        assertThatThrownBy(() -> store.commit(store.txn(put("/a", "1", 0), add("/text", 1))))
                .hasMessageContaining("not a 64-bit integer");
        assertThatThrownBy(() -> store.commit(store.txn(put("/a", "1", 0), add("/max", 1))))
                .hasMessageContaining("overflow");
        assertThatThrownBy(() -> store.commit(store.txn(put("/a", "1", 0), delete("/a"))))
                .hasMessageContaining("twice");
        assertThatThrownBy(() -> store.commit(store.txn(put("/a", "1", 0), put("/b", "1", 77))))
                .hasMessageContaining("lease 77 has expired");

        assertThat(store.contents()).containsExactly("/max=" + Long.MAX_VALUE, "/text=abc");
        assertThat(store.log).hasSize(2);
    }

    @Test
    void aRetryGetsTheFirstResultEvenFromTheNextLeader() {
        var increment = store.txn(add("/n", 5));
        var failed = store.txn(put("/x", "1", 0))
                .addConditions(KeyCondition.newBuilder().setKey("/gate").setExists(true));
        TxnResponse first = store.commit(increment);
        assertThat(store.commit(failed).getSucceeded()).isFalse();
        store.write("/gate", "open");

        store.failOver();

        assertThat(store.commit(increment)).isEqualTo(first);
        assertThat(store.commit(failed).getSucceeded()).isFalse();
        assertThat(store.contents()).containsExactly("/gate=open", "/n=5");
    }

    @Test
    void requestIdsOfDifferentPrincipalsDoNotCollide() {
        var increment = KvRequest.newBuilder().setTxn(store.txn(add("/n", 1)));

        store.handle(increment);
        store.handle(increment, new KvCaller("User:bob", 2, false, key -> true, key -> true));

        assertThat(store.contents()).containsExactly("/n=2");
    }

    @Test
    void aRetryThatTheHistoryHasForgottenIsNotAppliedAgain() {
        var increment = store.txn(add("/n", 1));
        store.commit(increment);
        IntStream.range(0, 100).forEach(i -> store.write("/other", "v"));

        assertThat(store.handle(KvRequest.newBuilder().setTxn(increment)).getStale())
                .isTrue();
        assertThat(store.contents()).contains("/n=1");
    }

    @Test
    void laterPagesShowTheRevisionOfTheFirst() {
        List.of("/a", "/b", "/d").forEach(key -> store.write(key, "old"));
        ListResponse first = store.list(ListRequest.newBuilder().setLimit(1));
        store.commit(store.txn(delete("/b"), put("/c", "new", 0), put("/d", "new", 0)));
        store.write("/d", "newer");

        ListResponse rest =
                store.list(ListRequest.newBuilder().setStartAfter("/a").setRevision(first.getRevision()));

        assertThat(first.getMore()).isTrue();
        assertThat(describe(rest)).containsExactly("/b=old", "/d=old");
        assertThat(rest.getMore()).isFalse();
    }

    @Test
    void aLeaderWithASmallHeapLoadsAllLeasesButGrantsFewer() {
        var small = new KvFixture(new KvSettings(65_536, 16_384, 32 << 10));
        store.grant(1_000);
        store.grant(1_000);
        long third = store.grant(9_000);
        small.log.putAll(store.log);
        small.failOver();

        assertThat(small.keepAlive(third, ALICE).getTtlMs()).isEqualTo(9_000);
        assertThatThrownBy(() -> small.grant(1_000)).hasMessageContaining("limit of 2 leases");
        small.passMs(2_000);
        assertThat(small.grant(1_000)).isGreaterThan(third);
    }

    @Test
    void aFullStoreRejectsOnlyGrowth() {
        store.write("/big", "x".repeat(60_000));

        assertThatThrownBy(() -> store.write("/more", "x".repeat(6_000)))
                .hasMessageContainingAll("STORE_FULL", "kv.max.bytes=65536");

        store.write("/big", "y".repeat(60_000));
        assertThat(store.commit(store.txn(put("/moved", "z".repeat(60_000), 0), delete("/big")))
                        .getSucceeded())
                .isTrue();
    }

    @Test
    void aFullStoreGrantsLocksUntilTheirReserveIsUsedUp() {
        store.write("/big", "x".repeat(65_200));
        long lease = store.grant(1_000);

        for (int i = 0; i < 4; i++) {
            String name = "/l" + i;
            assertThatCode(() -> assertThat(store.lock(name, lease, name, false).getHeld())
                            .isTrue())
                    .doesNotThrowAnyException();
        }

        assertThatThrownBy(() -> store.lock("/l4", lease, "r4", false)).hasMessageContainingAll("STORE_FULL", "4096");
        assertThatThrownBy(() -> store.write("/more", "")).hasMessageContaining("STORE_FULL");
    }

    @Test
    void aStoreFarAboveALoweredLimitGrantsLocks() {
        store.write("/big", "x".repeat(60_000));
        var small = new KvFixture(new KvSettings(16_384, 16_384, 1L << 30));
        small.log.putAll(store.log);
        small.failOver();

        assertThat(small.lock("/l", small.grant(1_000), "r", false).getHeld()).isTrue();
    }

    @Test
    void aLockIsHeldSinceItsGrantAndNotSinceItsRequest() {
        store.passMs(100);
        List<String> places = new ArrayList<>();
        for (int ttlMs : List.of(9_000, 9_000, 1_000, 9_000, 9_000)) {
            places.add(Keys.lockKey(
                    "/l",
                    store.lock("/l", store.grant(ttlMs), "r" + places.size(), false)
                            .getToken()));
            store.passMs(1);
        }
        store.commit(store.txn(put(places.get(0), "new value", 0), delete(places.get(4))));
        assertThat(holders()).containsExactly(places.get(0) + " User:alice 10.0.0.7 backup 100");

        store.commit(store.txn(delete(places.get(0)), delete(places.get(1))));
        assertThat(holders()).containsExactly(places.get(2) + " User:alice 10.0.0.7 backup 105");

        store.passMs(1_000);
        assertThat(holders()).containsExactly(places.get(3) + " User:alice 10.0.0.7 backup 1105");
    }

    @Test
    void aLocksHolderSurvivesFailoversAndTheTrimmingOfItsGrant() {
        store.passMs(100);
        String place = Keys.lockKey(
                "/l", store.lock("/l", store.grant(9_000), "r", false).getToken());
        long grantEnd = store.log.lastKey();
        while (store.log.firstKey() <= grantEnd) {
            store.write("/filler", "x".repeat(4_000));
            store.writeChunkIfDue();
            store.passMs(1);
        }

        store.failOver();

        assertThat(holders()).containsExactly(place + " User:alice 10.0.0.7 backup 100");
    }

    @Test
    void aLockFromBelowLevel18GetsNoTimeWhenAWaiterJoins() {
        store.featureLevel = 17;
        store.passMs(100);
        String place = Keys.lockKey(
                "/l", store.lock("/l", store.grant(9_000), "r", false).getToken());
        store.featureLevel = 18;
        store.lock("/l", store.grant(9_000), "waiter", false);

        assertThat(holders()).containsExactly(place + " User:alice   0");
    }

    @Test
    void aTransactionAppliesOnlyIfEachConditionHolds() {
        long revision = store.write("/a", "1");
        long holder = store.lock("/l", store.grant(1_000), "r1", false).getToken();
        long waiter = store.lock("/l", store.grant(1_000), "r2", false).getToken();
        var lock = LockToken.newBuilder().setName("/l");
        var held = List.of(
                on("/a").setExists(true),
                on("/b").setExists(false),
                on("/a").setModRevision(revision),
                on("/b").setModRevision(0),
                on("/a").setValue(ByteString.copyFromUtf8("1")),
                on("").setHolds(lock.setToken(holder)));
        var failed = List.of(
                on("/a").setExists(false),
                on("/b").setExists(true),
                on("/a").setModRevision(0),
                on("/b").setModRevision(revision),
                on("/a").setValue(ByteString.EMPTY),
                on("/b").setValue(ByteString.EMPTY),
                on("").setHolds(lock.setToken(waiter)));

        held.forEach(condition -> store.commit(store.txn(add("/n", 1)).addConditions(condition)));
        assertThat(failed)
                .map(condition -> store.commit(store.txn(add("/n", 100))
                                .addConditions(held.getFirst())
                                .addConditions(condition))
                        .getFailedCondition())
                .containsOnly(1);

        assertThat(store.contents()).contains("/n=" + held.size());
        assertThat(List.of(holder, waiter))
                .map(token -> store.handle(KvRequest.newBuilder().setHolds(lock.setToken(token)))
                        .getHolds())
                .containsExactly(true, false);
    }

    @Test
    void eachOperationReportsWhetherItsKeyExisted() {
        List.of("/put", "/add", "/delete").forEach(key -> store.write(key, "1"));
        var txn = store.txn(
                put("/q-", "", 0), put("/put", "", 0), add("/add", 2), add("/n", 2), delete("/delete"), delete("/x"));
        txn.getOperationsBuilder(0).getPutBuilder().setSequential(true);

        assertThat(store.commit(txn).getResultsList())
                .map(result -> result.getKey() + " " + result.getExisted() + " " + result.getCounter())
                .containsExactly(
                        "/q-0000000000000000004 false 0", " true 0", " true 3", " false 2", " true 0", " false 0");
        assertThat(store.woken).endsWith("/put", "/add", "/n", "/delete");
    }

    @Test
    void aLeaseHasAtMostAThousandKeys() {
        var large = new KvFixture(new KvSettings(1 << 20, 1 << 20, 1L << 30));
        long lease = large.grant(1_000);
        large.commit(large.txn(
                IntStream.range(0, 1_000).mapToObj(i -> put("/" + i, "", lease)).toArray(KeyOperation[]::new)));

        assertThatThrownBy(() -> large.commit(large.txn(put("/more", "", lease))))
                .hasMessageContaining("limit of 1000");
        assertThat(large.commit(large.txn(put("/0", "new", lease), delete("/1"), put("/more", "", lease)))
                        .getSucceeded())
                .isTrue();
    }

    @Test
    void aRenewalRestartsTheTimeToLiveAndARevocationEndsItAtOnce() {
        long renewed = store.grant(1_000);
        long revoked = store.grant(500);
        var reader = new KvCaller("User:alice", 1, false, key -> true, key -> false);
        assertThatThrownBy(() -> store.keepAlive(renewed, reader)).hasMessageContaining("needs WRITE");
        store.commit(store.txn(put("/renewed", "", renewed), put("/revoked", "", revoked)));

        store.handle(
                KvRequest.newBuilder().setRevoke(RevokeLeaseRequest.newBuilder().setLease(revoked)));
        assertThat(store.contents()).containsExactly("/renewed=");
        assertThat(store.core.nextExpiryNanos()).isEqualTo(1_000_000_000);
        store.passMs(999);
        store.keepAlive(renewed, ALICE);
        store.passMs(999);
        assertThat(store.contents()).hasSize(1);
        store.passMs(1);
        assertThat(store.contents()).isEmpty();
    }

    @Test
    void aChangedLimitAppliesAtOnceAndRemovesNoKey() {
        store.write("/a", "x".repeat(1_000));
        long usedBytes = store.core.describe().getUsedBytes();

        store.core.setBytesMax(1);
        store.write("/a", "y".repeat(1_000));
        assertThatThrownBy(() -> store.write("/b", "")).hasMessageContaining("STORE_FULL");
        store.core.setBytesMax(2 * usedBytes);
        store.write("/b", "x".repeat(1_000));

        assertThat(store.contents()).hasSize(2);
    }

    @Test
    void theRightToWriteAFullKeyRenewsASequentialKeyButNotALock() {
        long lease = store.grant(1_000);
        var txn = store.txn(put("/seq-", "", lease));
        txn.getOperationsBuilder(0).getPutBuilder().setSequential(true);
        store.commit(txn);
        var caller = new KvCaller("User:alice", 1, false, key -> true, key -> key.matches(".*[0-9]"));

        store.keepAlive(lease, caller);
        store.lock("/l", lease, "r", false);

        assertThatThrownBy(() -> store.keepAlive(lease, caller)).hasMessageContaining("key '/l'");
    }

    @Test
    void aSnapshotAloneRestoresTheRevisionAndKeysWithoutAnOwner() {
        var anonymous = new KvCaller("User:ANONYMOUS", NO_OWNER, false, key -> true, key -> true);
        store.handle(KvRequest.newBuilder().setTxn(store.txn(put("/a", "x".repeat(20_000), 0))), anonymous);
        ListResponse before = store.list(ListRequest.newBuilder());
        store.writeChunkIfDue();
        store.log.pollFirstEntry();

        store.failOver();

        assertThat(store.list(ListRequest.newBuilder())).isEqualTo(before);
    }

    @Test
    void aFullHistoryStillRecognizesARecentRetry() {
        IntStream.range(0, 100).forEach(i -> store.write("/other", "v"));
        var increment = store.txn(add("/n", 1));
        TxnResponse first = store.commit(increment);
        IntStream.range(0, 10).forEach(i -> store.write("/other", "v"));

        assertThat(store.commit(increment)).isEqualTo(first);
    }

    @Test
    void aReleasedLockReturnsItsShareOfTheReserve() {
        store.write("/big", "x".repeat(60_000));
        store.core.setBytesMax(16_384);
        long lease = store.grant(1_000);
        store.unlock("/l", store.lock("/l", lease, "first", false).getToken());

        assertThat(store.lock("/l", lease, "second", false).getHeld()).isTrue();
    }

    @Test
    void eachSnapshotCopiesAllLeasesAndOnlyItsLastChunkTrimsTheLog() {
        IntStream.range(0, 100).forEach(i -> store.grant(1_000));
        for (int snapshot = 0; snapshot < 3; snapshot++) {
            store.write("/a", "x".repeat(20_000));
            store.core.writeChunk();
            assertThat(store.core.onChunkCommitted()).isEmpty();
            IntStream.range(0, 9).forEach(chunk -> store.writeChunkIfDue());
            assertThat(store.core.isChunkDue()).isFalse();
        }

        assertThat(store.log.firstKey()).isGreaterThan(100);
        store.failOver();
        assertThat(store.core.describe().getLeases()).isEqualTo(100);
    }

    private static KeyCondition.Builder on(String key) {
        return KeyCondition.newBuilder().setKey(key);
    }

    private List<String> holders() {
        return store.list(ListRequest.newBuilder().setHolders(true)).getHoldersList().stream()
                .map(holder -> "%s %s %s %s %d"
                        .formatted(
                                holder.getKey(),
                                holder.getPrincipal(),
                                holder.getHost(),
                                holder.getClientId(),
                                holder.getAcquiredTimeMs()))
                .toList();
    }

    @Test
    void theRequestIdOfALockCannotBeUsedForAnother() {
        long lease = store.grant(1_000);
        store.lock("/a", lease, "r", false);

        assertThatThrownBy(() -> store.lock("/b", lease, "r", false)).hasMessageContaining("request_id 'r'");
    }

    @Test
    void aNewLeaderRestartsTheTimeToLiveAndExpiryDeletesAllKeysInOneRevision() {
        long lease = store.grant(1_000);
        store.commit(store.txn(put("/a", "1", lease), put("/b", "1", lease), put("/kept", "1", lease)));
        store.write("/kept", "2");
        store.passMs(999);
        store.failOver();
        store.passMs(999);
        assertThat(store.contents()).hasSize(3);
        int records = store.log.size();

        store.passMs(1);

        assertThat(store.contents()).containsExactly("/kept=2");
        assertThat(store.log).hasSize(records + 1);
        assertThatThrownBy(() -> store.keepAlive(lease, ALICE)).hasMessageContaining("LEASE_NOT_FOUND");
    }

    @Test
    void onlyItsOwnerOrASuperUserUsesALease() {
        long lease = store.grant(1_000);

        assertThatThrownBy(() -> store.keepAlive(lease, new KvCaller("User:bob", 2, false, key -> true, key -> true)))
                .hasMessageContaining("another principal");
        assertThat(store.keepAlive(lease, new KvCaller("User:root", 3, true, key -> true, key -> true))
                        .getTtlMs())
                .isEqualTo(1_000);
    }

    @Test
    void aRenewalNeedsTheRightsThatCreatedEachKeyAndADeniedOneExtendsNothing() {
        long lease = store.grant(1_000);
        var txn = store.txn(put("/key", "", lease), put("/seq-", "", lease));
        txn.getOperationsBuilder(1).getPutBuilder().setSequential(true);
        store.commit(txn);
        store.lock("/l", lease, "r", false);
        List<String> names = List.of("/key", "/seq-", "/l");
        store.keepAlive(lease, new KvCaller("User:alice", 1, false, key -> true, names::contains));
        store.passMs(999);

        for (String denied : names) {
            var caller = new KvCaller("User:alice", 1, false, key -> true, key -> !key.startsWith(denied));
            assertThatThrownBy(() -> store.keepAlive(lease, caller)).hasMessageContaining("key '" + denied + "'");
        }

        store.passMs(1);
        assertThat(store.contents()).isEmpty();
    }

    @Test
    void aListingOfLocksSkipsOtherKeysAtEveryRevision() {
        store.write("/a", "old");
        long token = store.lock("/l", store.grant(1_000), "r", false).getToken();
        var locks = ListRequest.newBuilder().setLocksOnly(true).setLimit(1);
        ListResponse held = store.list(locks);
        store.write("/a", "new");
        store.unlock("/l", token);

        assertThat(describe(held)).containsExactly(Keys.lockKey("/l", token) + "=");
        assertThat(describe(store.list(locks))).isEmpty();
        assertThat(store.list(locks.setRevision(token))).isEqualTo(held);
    }

    @Test
    void aLockPassesOverWaitersThatGaveUpOrExpired() {
        long[] leases = {store.grant(9_000), store.grant(1_000), store.grant(9_000), store.grant(9_000)};
        List<LockPlace> places = IntStream.range(0, 4)
                .mapToObj(i -> store.lock("/l", leases[i], "r" + i, false))
                .toList();
        assertThat(places).extracting(LockPlace::getHeld).containsExactly(true, false, false, false);
        assertThat(store.lock("/l/sub", leases[3], "other", true).getHeld())
                .as("another lock")
                .isTrue();
        store.passMs(1_000);
        assertThat(store.lock("/l", leases[2], "r2", true).getEnded()).isTrue();

        store.unlock("/l", places.get(0).getToken());

        assertThat(store.woken).endsWith(Keys.lockKey("/l", places.get(3).getToken()));
        assertThat(store.keepAlive(leases[3], ALICE).getLocksList())
                .extracting(LockToken::getToken)
                .contains(places.get(3).getToken());
        assertThat(store.lock("/l", leases[0], "r0", false).getEnded())
                .as("a delayed repetition")
                .isTrue();
    }

    @Test
    void aDelayedAttemptDoesNotJoinAfterItsRetryHasGivenUp() {
        long token = store.lock("/l", store.grant(9_000), "holder", false).getToken();
        long lease = store.grant(9_000);
        assertThat(store.lock("/l", lease, "late", true).getEnded()).isTrue();
        store.unlock("/l", token);

        assertThat(store.lock("/l", lease, "late", false).getEnded()).isTrue();
        assertThat(store.contents()).isEmpty();
    }

    @Test
    void tokensRiseEvenIfTheLogIsLost() {
        long before = store.lock("/l", store.grant(1_000), "r", false).getToken();

        store.log.clear();
        store.failOver();

        assertThat(store.lock("/l", store.grant(1_000), "r", false).getToken()).isGreaterThan(before);
    }

    @Test
    void theLogStaysBoundedAndEveryFailoverFindsTheSameStore() {
        var random = new Random(1);
        long lease = store.grant(1_000);
        store.commit(store.txn(put("/first", "kept", lease)));
        for (int i = 0; i < 5_000; i++) {
            String key = "/k" + random.nextInt(80);
            store.commit(store.txn(random.nextInt(4) == 0 ? delete(key) : put(key, "v" + i, 0)));
            store.writeChunkIfDue();
            if (random.nextInt(60) == 0) {
                ListResponse before = store.list(ListRequest.newBuilder());
                DescribeStoreResponse size = store.core.describe();
                store.failOver();
                assertThat(store.list(ListRequest.newBuilder())).isEqualTo(before);
                assertThat(store.core.describe()).isEqualTo(size);
            }
            assertThat(store.log).hasSizeLessThan(400);
        }
        assertThat(store.log.firstKey()).isGreaterThan(4_000);
        store.passMs(1_000);
        assertThat(store.contents()).doesNotContain("/first=kept");
    }
}
