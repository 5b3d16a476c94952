package io.flotilla.broker.coordinator.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.kv.core.KvSettings;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AcquireLock;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.internal.v1.PollChanges;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.TxnRequest;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KvCoordinatorServiceTest {
    private static final int WAIT_MS = 5_000;

    private final RuntimeFixture broker = new RuntimeFixture(InternalTopic.KV);
    private final Set<String> superUsers = new HashSet<>(Set.of("User:alice"));
    private final KvCoordinatorService store = new KvCoordinatorService(
            broker.ports(),
            () -> new KvSettings(1 << 20, 1 << 20, 1 << 20),
            new Authorizer(
                    new Authorizer.Settings(true, superUsers, false),
                    () -> Optional.of(MetadataImage.EMPTY),
                    Authorizer.DISABLED.audit()));

    KvCoordinatorServiceTest() {
        broker.listen(store).atFeatureLevel(FeatureRange.KV).elect(1);
    }

    @Test
    void getWaitsUntilTheLeadershipIsConfirmed() {
        assertWaitsForConfirmation(request().setGet(GetRequest.newBuilder().setKey("/a")));
    }

    @Test
    void renewalWaitsUntilTheLeadershipIsConfirmed() {
        assertWaitsForConfirmation(
                request().setKeepAlive(KeepAliveRequest.newBuilder().setLease(grant(9_000))));
    }

    @Test
    void waiterWhoseLeaseExpiresDoesNotGetTheLock() {
        assertThat(result(lock(grant(9_000))).getLock().getHeld()).isTrue();
        var waiter = lock(grant(1_000));
        assertThat(waiter).isNotDone();

        broker.advanceMs(2_000);

        assertThat(waiter).isCompletedExceptionally();
        assertThatThrownBy(waiter::join).hasMessageContaining("LEASE_NOT_FOUND");
    }

    @Test
    void leaseOutlastsATimeBelowMinIsr() {
        var renewal = request().setKeepAlive(KeepAliveRequest.newBuilder().setLease(grant(9_000)));
        broker.log.fallBelowMinIsr();
        broker.advanceMs(8_000);
        var unused = send(renewal);
        broker.log.acceptAppends();
        broker.advanceMs(8_000);
        assertThat(send(renewal)).as("renewed below min ISR").isCompleted();

        broker.log.fallBelowMinIsr();
        broker.advanceMs(30_000).log.acceptAppends();
        broker.advanceMs(8_000);
        assertThat(send(renewal)).as("restarted by the reload").isCompleted();
    }

    @Test
    void waitingPollReturnsTheChangeThatWokeIt() {
        long before = put("/other");
        var poll = send(request()
                .setWaitMs(WAIT_MS)
                .setPoll(PollChanges.newBuilder().setKey("/a").setAfterRevision(before)));
        assertThat(poll).isNotDone();

        put("/a");

        assertThat(result(poll).getPoll().getEventsList()).hasSize(1);
    }

    @Test
    void theHeapLimitsWaitingPolls() {
        var poll = request()
                .setWaitMs(WAIT_MS)
                .setPoll(PollChanges.newBuilder().setKey("/a").setAfterRevision(put("/other")));
        for (int i = 0; i < 128; i++) {
            assertThat(send(poll)).isNotDone();
        }

        var rejected = send(poll);

        assertThat(rejected).isCompletedExceptionally();
        assertThatThrownBy(rejected::join).hasMessageContaining("128 watches");
    }

    @Test
    void requestIdWithOtherContentIsRejectedOnceTheFeatureLevelAllowsDigests() {
        long undigested = put("/a", "old");
        broker.atFeatureLevel(15);
        long revision = put("/a", "new");
        broker.elect(1);

        assertThatThrownBy(() -> put("/b", "new")).hasMessageContainingAll("INVALID_REQUEST", "request_id 'new'");
        assertThat(put("/a", "new")).isEqualTo(revision);
        assertThat(put("/b", "old")).isEqualTo(undigested);
    }

    @Test
    void aPrincipalThatTakesAllLeasesLeavesSomeForAnother() {
        for (int lease = 0; lease < 64; lease++) {
            grant(9_000);
        }
        broker.elect(1);

        assertThatThrownBy(() -> grant(9_000)).hasMessageContaining("STORE_FULL");
        assertThat(send(request().setPrincipal("User:bob").setGrant(GrantLeaseRequest.getDefaultInstance())))
                .isCompleted();
    }

    @Test
    void aPrincipalThatTakesAllWatchesLeavesSomeForAnother() {
        var poll = request().setWaitMs(WAIT_MS).setPoll(PollChanges.newBuilder().setKey("/a"));
        for (int watch = 0; watch < 128; watch++) {
            assertThat(send(poll)).isNotDone();
        }

        assertThatThrownBy(() -> result(send(poll))).hasMessageContaining("OVERLOADED");
        assertThat(send(poll.setPrincipal("User:bob"))).isNotDone();
    }

    @Test
    void renewalIsDeniedOnceTheOwnerMayNotWrite() {
        long empty = grant(9_000);
        long holder = grant(9_000);
        result(lock(holder));

        superUsers.clear();

        for (long lease : new long[] {empty, holder}) {
            var renewal =
                    send(request().setKeepAlive(KeepAliveRequest.newBuilder().setLease(lease)));
            assertThatThrownBy(() -> result(renewal)).hasMessageContaining("KEY_AUTHORIZATION_FAILED");
        }
    }

    private void assertWaitsForConfirmation(KvRequest.Builder request) {
        broker.log.holdConfirmations();
        var response = send(request);
        assertThat(response).isNotDone();

        broker.log.confirm();
        broker.runLoop();
        assertThat(response).isCompleted();
    }

    private long put(String key) {
        return put(key, key);
    }

    private long put(String key, String requestId) {
        long known = result(send(request().setDescribe(DescribeStoreRequest.getDefaultInstance())))
                .getDescribe()
                .getRevision();
        var put = KeyOperation.newBuilder().setPut(PutRequest.newBuilder().setKey(key));
        var txn = TxnRequest.newBuilder()
                .setRequestId(requestId)
                .setKnownRevision(known)
                .addOperations(put);
        return result(send(request().setTxn(txn))).getTxn().getRevision();
    }

    private long grant(int ttlMs) {
        var granted = send(request().setGrant(GrantLeaseRequest.newBuilder().setTtlMs(ttlMs)));
        return result(granted).getGrant().getLease();
    }

    private CompletableFuture<KvResponse> lock(long lease) {
        var lock = LockRequest.newBuilder().setName("/lock").setLease(lease).setRequestId("r" + lease);
        return send(
                request().setWaitMs(WAIT_MS).setLock(AcquireLock.newBuilder().setRequest(lock)));
    }

    private static KvRequest.Builder request() {
        return KvRequest.newBuilder().setPrincipal("User:alice");
    }

    private CompletableFuture<KvResponse> send(KvRequest.Builder request) {
        var response = store.handle(request.build());
        broker.runLoop();
        return response;
    }

    private static KvResponse result(CompletableFuture<KvResponse> response) {
        assertThat(response).isDone();
        return response.join();
    }
}
