package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.LockToken;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LeaseLocksTest {
    private static final FlotillaError ERROR = FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "no broker");

    private final Clock clock = ClientWiring.clock();
    private final LeaseLocks locks = new LeaseLocks(clock, this::unlock);

    /** The store returns the same token to a lease until it is released. */
    private final AtomicLong token = new AtomicLong(1);

    private boolean unreachable;

    @Test
    void threadsGetTheLockInOrderWithRisingTokensAndAnyThreadClosesIt() throws Exception {
        KvLock first = lock();
        FutureTask<KvLock> second = waiter();
        assertThat(CompletableFuture.supplyAsync(() -> tryLock(0)).get()).isEmpty();
        FutureTask<KvLock> third = waiter();

        first.close();
        assertThat(second.get().token()).isEqualTo(2);
        assertThat(third).isNotDone();
        second.get().close();
        assertThat(third.get().token()).isEqualTo(3);
    }

    @Test
    void onlyTheHoldingThreadEntersAgain() {
        lock();

        assertThat(CompletableFuture.supplyAsync(() -> tryLock(0)).join()).isEmpty();
        assertThat(tryLock(0)).isPresent();
    }

    @Test
    void eachNestedAcquisitionIsClosedOnce() {
        KvLock outer = lock();
        KvLock inner = lock();

        inner.close();
        inner.close();
        assertThat(token).hasValue(1);
        outer.close();
        assertThat(token).hasValue(2);
    }

    @Test
    void aTokenWhoseReleaseFailedIsNotUsedAgain() {
        unreachable = true;
        assertThatThrownBy(lock()::close).hasMessageContaining("no broker");
        unreachable = false;

        assertThat(lock().token()).isEqualTo(2);
    }

    @Test
    void aTokenThatARenewalIsReleasingIsNotUsedAgain() {
        assertThat(locks.onRenewed(List.of(), List.of(stored()))).contains(stored());

        assertThat(lock().token()).isEqualTo(2);
        assertThat(locks.onRenewed(List.of(), List.of(stored()))).isEmpty();
    }

    @Test
    void aDeletedLockPassesToTheNextThread() throws Exception {
        KvLock deleted = lock();
        FutureTask<KvLock> next = waiter();
        token.incrementAndGet();

        assertThat(locks.onRenewed(locks.held(), List.of())).isEmpty();

        assertThat(deleted.lost()).isDone();
        assertThat(next.get().token()).isEqualTo(2);
        deleted.close();
        assertThat(locks.held()).containsExactly(next.get().message());
    }

    @Test
    void aLostLeaseFailsWaitersAndNestedAcquisitions() {
        KvLock held = lock();
        FutureTask<KvLock> waiter = waiter();

        locks.onLeaseLost(ERROR);

        assertThat(held.lost()).isDone();
        assertThatThrownBy(waiter::get).hasMessageContaining("no broker");
        assertThatThrownBy(this::lock).hasMessageContaining("no broker");
    }

    private FutureTask<KvLock> waiter() {
        var result = new FutureTask<>(this::lock);
        var thread = new Thread(result);
        thread.start();
        await().forever().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        return result;
    }

    private KvLock lock() {
        return tryLock(TimeUnit.MINUTES.toNanos(2)).orElseThrow();
    }

    private Optional<KvLock> tryLock(long timeoutNanos) {
        return locks.acquire("/l", clock.nanos() + timeoutNanos, () -> Optional.of(stored()));
    }

    private LockToken stored() {
        return LockToken.newBuilder().setName("/l").setToken(token.get()).build();
    }

    private void unlock(LockToken lock) {
        if (unreachable) {
            throw ERROR.exception();
        }
        token.compareAndSet(lock.getToken(), lock.getToken() + 1);
    }
}
