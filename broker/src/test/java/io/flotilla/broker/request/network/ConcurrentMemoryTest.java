package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.testsupport.ManualClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The memory that all requests share, used from several threads. */
class ConcurrentMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int THREADS = 6;
    private static final int ROUNDS = 3_000;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final MemoryBudget budget = new MemoryBudget(8L * MIB, 10_000, new ManualClock());

    private interface Round {
        void run(Random random) throws InterruptedException;
    }

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    @Test
    void aRequestDoesNotLockTheBudget() throws Exception {
        MemoryBudget.Connection connection = budget.connect(reason -> {});
        synchronized (budget) {
            concurrently(random -> {
                MemoryBudget.Account account = connection.openAccount();
                MemoryBudget.ReadAhead readAhead = budget.newReadAhead();
                assertThat(readAhead.resize(1_000, 0)).isEqualTo(1_000);
                MemoryBudget.Reservation request = connection.reserve(20_000, () -> {});
                account.resetStallTimer(true);
                request.shrink(10_000);
                request.release();
                MemoryBudget.Response response = account.newResponse();
                assertThat(budget.makeRoom(response.responseAllowance())).isTrue();
                response.charge(10_000);
                response.release(5_000);
                readAhead.resize(0, 0);
                account.close();
            });
        }
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void aRequestDoesNotLockThePools() throws Exception {
        var memory = new MemoryPool(MIB, budget::addPooled);
        var messages = new MessagePool(MIB, 1);
        messages.allocate(1).close();
        synchronized (memory) {
            synchronized (messages) {
                concurrently(random -> {
                    memory.acquire(10, () -> {}).release();
                    try (MessagePool.Lease lease = messages.allocate(10)) {
                        assertThat(lease.bytes().isDirect()).isTrue();
                        lease.share().close();
                    }
                });
            }
        }
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void everyWaitingRequestIsGrantedWithinThePoolAndOneOverdraft() throws Exception {
        var held = new AtomicLong();
        concurrently(random -> {
            MemoryBudget.Connection connection = budget.connect(reason -> {});
            var granted = new Semaphore(0);
            int bytes = MIB + random.nextInt(MIB);
            MemoryBudget.Reservation request = connection.reserve(bytes, granted::release);
            if (random.nextInt(4) > 0) {
                if (!request.isGranted()) {
                    granted.acquire();
                }
                assertThat(held.addAndGet(bytes)).isLessThanOrEqualTo(3L * MIB + 2 * MIB);
                held.addAndGet(-bytes);
            }
            request.shrink(random.nextInt(2 * bytes));
            request.release();
            connection.close();
        });
        assertThat(budget.usedBytes()).isZero();
        assertThat(budget.waitingRequests()).isZero();
    }

    @Test
    void evictionsDuringChargesLeaveNothingCounted() throws Exception {
        concurrently(random -> {
            MemoryBudget.Connection connection = budget.connect(reason -> {});
            MemoryBudget.Account account = connection.openAccount();
            MemoryBudget.Response response = account.newResponse();
            account.resetStallTimer(true);
            response.charge(MIB + random.nextInt(9 * MIB));
            response.charge(MIB);
            response.release(2 * MIB);
            connection.close();
        });
        assertThat(budget.evictions()).isPositive();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void everyWaitingLeaseIsGrantedWithinTheCapacity() throws Exception {
        var pool = new MemoryPool(100, budget::addPooled);
        var held = new AtomicLong();
        concurrently(random -> {
            var granted = new Semaphore(0);
            int bytes = 1 + random.nextInt(100);
            MemoryPool.Lease lease = pool.acquire(bytes, granted::release);
            if (random.nextInt(4) > 0) {
                granted.acquire();
                assertThat(held.addAndGet(bytes)).isLessThanOrEqualTo(100);
                held.addAndGet(-bytes);
            }
            lease.release();
        });
        assertThat(budget.usedBytes()).isZero();
        assertThat(pool.isContended()).isFalse();
    }

    @Test
    void messagesNeverOverlapAndEverySlabIsReused() throws Exception {
        var pool = new MessagePool(4 * Long.BYTES, 4);
        concurrently(random -> {
            List<MessagePool.Lease> leases = new ArrayList<>();
            long first = random.nextLong();
            for (int i = 0; i < 5; i++) {
                leases.add(pool.allocate(Long.BYTES));
                leases.get(i).bytes().putLong(0, first + i);
            }
            for (int i = 0; i < 5; i++) {
                assertThat(leases.get(i).bytes().getLong(0)).isEqualTo(first + i);
                leases.get(i).close();
            }
        });
        for (int i = 0; i < 16; i++) {
            ByteBuffer message = pool.allocate(Long.BYTES).bytes();
            assertThat(message.isDirect()).isTrue();
        }
        assertThat(pool.allocate(Long.BYTES).bytes().isDirect()).isFalse();
    }

    private void concurrently(Round round) throws Exception {
        List<Future<?>> running = new ArrayList<>();
        for (int seed = 0; seed < THREADS; seed++) {
            var random = new Random(seed);
            running.add(threads.submit(() -> {
                for (int i = 0; i < ROUNDS; i++) {
                    round.run(random);
                }
                return null;
            }));
        }
        for (Future<?> thread : running) {
            thread.get(2, TimeUnit.MINUTES);
        }
    }
}
