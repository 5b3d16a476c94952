package io.flotilla.broker.request.network;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The node-wide limit on memory held for client requests and responses. Thread-safe; callbacks run under its lock and
 * must only schedule work.
 *
 * <p>Memory is counted in two ways. A request body is <em>reserved</em> before it is read, and waits if it does not
 * fit. Everything else already exists when it is counted, so it is <em>charged</em>; callers keep that small by obeying
 * {@link #responseAllowance} and {@link ReadAhead}. If the sum still exceeds the limit, connections are evicted.
 *
 * <p>What a {@link Response} holds beyond its allowance is <em>growth</em>. It delays no other response and lowers no
 * allowance. If the limit is exceeded, its holders are evicted before all others that make progress.
 *
 * <p>Every decision compares one sum, {@link #usedBytes}, or a part of it, with a share of the limit:
 *
 * <pre>{@code
 * used = reserved + overdraft + charged + growth + pooled
 *
 * reserved nears 3/8 of the limit        a request waits if its connection would hold more than stays free
 * charged > 3/8 and used - growth > 7/8  a new response waits (makeRoom)
 * used > 7/8                             no growth is granted (spareBytes)
 * charged > 3/8 and used > the limit     connections are evicted until one of the two no longer holds
 * }</pre>
 *
 * <p>While memory is plentiful, a request locks only its {@link Connection}, and updates the totals atomically. The
 * budget's own lock guards waiting, eviction and the set of connections. Lock order: response, budget, connection.
 */
public final class MemoryBudget {
    /** Every connection may reserve, and every stream may send, this much however busy the node is. */
    static final int GUARANTEED_BYTES = 8 << 10;

    private static final long STOPPED = Long.MAX_VALUE;
    private static final int RESPONSE_ALLOWANCE_MAX = 2 << 20;
    private static final int READ_AHEAD_MAX = 8 << 20;

    /** A single charge in this range is a response with one large record, which cannot be split. */
    private static final int LARGE_RESPONSE_BYTES_MIN = 8 << 20;

    private static final int LARGE_RESPONSE_BYTES_MAX = BatchLayout.MAX_UNCOMPRESSED_BYTES + (1 << 20);

    /** Replaces the stall timeout once the limit is exceeded and some connection has to be closed. */
    private static final long EXHAUSTED_STALL_NANOS = 1_000_000_000L;

    /** How long responses wait for memory, if no connection is stalled, before the largest connection is evicted. */
    private static final long FULL_NANOS_MAX = 5_000_000_000L;

    private final long limitBytes;

    /** Three eighths of the limit each for reservations and charges; the rest absorbs guarantees and the overdraft. */
    private final long poolBytes;

    /** Seven eighths of the limit. Responses pause here, so that stalled connections are found before it is full. */
    private final long pauseBytes;

    private final long stallNanos;
    private final Clock clock;
    private final Set<Connection> connections = new LinkedHashSet<>();

    /** Oldest first. Empty unless there is an overdraft. */
    private final Set<Reservation> waiting = new LinkedHashSet<>();

    /**
     * The stall timers that were running at {@link #scannedNanos}, oldest first; any other was started later. Keeping
     * all timers in order would take the budget's lock on every read and write.
     */
    private final Queue<StallTimer> stallTimers = new ArrayDeque<>();

    private OptionalLong scannedNanos = OptionalLong.empty();

    /** The one reservation that may exceed the pool. Waiting requests get it oldest first, so that none starves. */
    private volatile @Nullable Reservation overdraft;

    /** Excludes the overdraft. */
    private final AtomicLong reservedBytes = new AtomicLong();

    /** Excludes growth. */
    private final AtomicLong chargedBytes = new AtomicLong();

    /** At most {@link #growthBytesMax}, plus what concurrent responses add before they ask again. */
    private final AtomicLong growthBytes = new AtomicLong();

    /** The account of the one large response that may exceed the limit, so that any record can be fetched. */
    private @Nullable Account largeResponse;

    /** Bytes leased from buffer pools, which have their own limits and belong to no connection. */
    private final AtomicLong pooledBytes = new AtomicLong();

    /** Since when {@link #makeRoom} has refused every response; Long.MAX_VALUE if it accepted the last one. */
    private volatile long fullSinceNanos = Long.MAX_VALUE;

    /** Flow-control credit of all streams beyond their reservations; at most a quarter of the limit. */
    private final AtomicLong readAheadBytes = new AtomicLong();

    private final AtomicInteger readAheadStreams = new AtomicInteger();

    /** No waiting reservation is smaller. */
    private int smallestWaitingBytes = Integer.MAX_VALUE;

    private long evictions;
    private volatile int batchBytesMax = BatchLayout.BASE_ENTRY_BYTES;

    private record StallTimer(Account account, long progressNanos) {}

    private enum ReservationState {
        WAITING,
        IN_POOL,
        OVERDRAFT,
        RELEASED
    }

    /** @param stallMs how long a client may make no progress on a request or response while memory is short */
    public MemoryBudget(long limitBytes, long stallMs, Clock clock) {
        this.limitBytes = limitBytes;
        this.poolBytes = limitBytes / 8 * 3;
        this.pauseBytes = limitBytes / 8 * 7;
        this.stallNanos = TimeUnit.MILLISECONDS.toNanos(stallMs);
        this.clock = clock;
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** The largest batch that a client may send to any topic. */
    public int batchBytesMax() {
        return batchBytesMax;
    }

    /** Sets {@link #batchBytesMax}, as far as a quarter of this budget allows. */
    public void allowBatchesOf(int bytes) {
        batchBytesMax = (int) Math.max(BatchLayout.BASE_ENTRY_BYTES, Math.min(bytes, limitBytes / 4));
    }

    public long usedBytes() {
        Reservation over = overdraft;
        return chargedBytes.get()
                + growthBytes.get()
                + pooledBytes.get()
                + reservedBytes.get()
                + (over == null ? 0 : over.bytes);
    }

    public synchronized int waitingRequests() {
        return waiting.size();
    }

    public synchronized long evictions() {
        return evictions;
    }

    /** Registers a connection; {@code onEvicted} gets the reason and must close it. */
    public synchronized Connection connect(Consumer<String> onEvicted) {
        Connection connection = new Connection(onEvicted);
        connections.add(connection);
        return connection;
    }

    /** How many response bytes one stream may buffer now: a sixteenth of what is free. */
    public int responseAllowance() {
        return (int)
                Math.max(GUARANTEED_BYTES, Math.min(RESPONSE_ALLOWANCE_MAX, (poolBytes - chargedBytes.get()) / 16));
    }

    /** The last eighth of the limit, into which {@link #makeRoom} admits no response. */
    public long growthBytesMax() {
        return limitBytes / 8;
    }

    /** How much may go to uses that only save time, such as growth and idle buffers; 0 if memory is short. */
    public long spareBytes() {
        return isShort() ? 0 : Math.max(0, pauseBytes - usedBytes());
    }

    /** Whether a request waits for memory, or charges exceed three quarters of their share. */
    private boolean isShort() {
        return (overdraft != null && waitingRequests() > 0) || chargedBytes.get() > poolBytes / 4 * 3;
    }

    /** Counts memory that a pool has leased, or released if negative. */
    public void addPooled(long delta) {
        pooledBytes.addAndGet(delta);
    }

    /** Returns whether a response that will be buffered whole may be sent now; if not, the caller retries shortly. */
    public boolean makeRoom(int responseBytes) {
        return (fullSinceNanos == Long.MAX_VALUE && hasRoom(responseBytes)) || evictFor(responseBytes);
    }

    private boolean hasRoom(int responseBytes) {
        if (chargedBytes.get() <= poolBytes) {
            return true;
        }
        // Buffer pools grow without asking, so they count as at least an eighth of the limit.
        long poolHeadroomBytes = Math.max(0, limitBytes / 8 - pooledBytes.get());
        long usedWithoutGrowthBytes = usedBytes() - growthBytes.get() + poolHeadroomBytes;
        return usedWithoutGrowthBytes + responseBytes <= pauseBytes;
    }

    private synchronized boolean evictFor(int responseBytes) {
        while (!hasRoom(responseBytes)) {
            if (!evictOneStalledFor(2 * EXHAUSTED_STALL_NANOS)) {
                fullSinceNanos = Math.min(fullSinceNanos, clock.nanos());
                if (clock.nanos() - fullSinceNanos < FULL_NANOS_MAX) {
                    return false;
                }
                evictLargest();
            }
        }
        fullSinceNanos = Long.MAX_VALUE;
        return true;
    }

    /** Evicts all stalled connections if memory is short. To be called periodically. */
    public synchronized void evictStalled() {
        boolean evicting = isShort();
        if (!evicting) {
            stallTimers.clear(); // they may hold closed connections
            scannedNanos = OptionalLong.empty();
        }
        while (evicting) {
            evicting = evictOneStalledFor(stallNanos);
        }
    }

    private boolean evictOneStalledFor(long nanos) {
        long nowNanos = clock.nanos();
        StallTimer oldest = oldestScannedTimer();
        if (oldest == null && (scannedNanos.isEmpty() || nowNanos - scannedNanos.getAsLong() >= nanos)) {
            scanTimers(nowNanos);
            oldest = oldestScannedTimer();
        }
        if (oldest == null || nowNanos - oldest.progressNanos < nanos) {
            return false;
        }
        oldest.account.connection.evict("it made no progress on a request or response for "
                + TimeUnit.NANOSECONDS.toMillis(nowNanos - oldest.progressNanos) + " ms");
        return true;
    }

    private @Nullable StallTimer oldestScannedTimer() {
        StallTimer oldest = stallTimers.peek();
        while (oldest != null && oldest.progressNanos != oldest.account.progressNanos) {
            stallTimers.remove();
            oldest = stallTimers.peek();
        }
        return oldest;
    }

    private void scanTimers(long nowNanos) {
        List<StallTimer> running = new ArrayList<>();
        connections.forEach(connection -> connection.addRunningTimers(running));
        running.sort(Comparator.comparingLong(StallTimer::progressNanos));
        stallTimers.addAll(running);
        scannedNanos = OptionalLong.of(nowNanos);
    }

    /** The caller must not hold a connection's lock. */
    private void enforceLimit() {
        if (chargedBytes.get() > poolBytes && usedBytes() > limitBytes) {
            evictDownToLimit();
        }
    }

    private synchronized void evictDownToLimit() {
        // Reads the exempt bytes first: a concurrent release must not look like a loss of the exemption.
        while (poolBytes + largeResponseBytes() < chargedBytes.get() && usedBytes() > limitBytes) {
            if (evictOneStalledFor(EXHAUSTED_STALL_NANOS)) {
                continue;
            }
            Connection largest = Collections.max(connections, Comparator.comparingLong(one -> one.growth));
            long growth = largest.growth;
            if (growth > 0) {
                largest.evict("its fetch response held the most spare memory, " + growth + " bytes");
            } else {
                evictLargest();
            }
        }
    }

    private long largeResponseBytes() {
        return largeResponse == null ? 0 : largeResponse.largeBytes;
    }

    private void evictLargest() {
        Connection largest = Collections.max(connections, Comparator.comparingLong(one -> one.charged));
        largest.evict("it held the most memory, " + largest.charged + " bytes");
    }

    /** @param newestFirst set when a closed connection freed the memory: the oldest waiters may be dead too */
    private synchronized void grantWaiting(boolean newestFirst) {
        long grantable = Math.max(GUARANTEED_BYTES, (poolBytes - reservedBytes.get()) / 2);
        if (waiting.isEmpty() || (overdraft != null && smallestWaitingBytes > grantable)) {
            return;
        }
        List<Reservation> queue = new ArrayList<>(waiting);
        if (newestFirst) {
            Collections.reverse(overdraft == null ? queue.subList(1, queue.size()) : queue);
        }
        smallestWaitingBytes = Integer.MAX_VALUE;
        for (Reservation next : queue) {
            if (next.tryGrant()) {
                waiting.remove(next);
                next.onGranted.run();
            }
        }
    }

    ReadAhead newReadAhead() {
        return new ReadAhead();
    }

    /**
     * How far one stream may send beyond its reserved request, which hides the round trip between requests. HTTP/2
     * cannot take credit back, so a stream's share stays counted until the client has used it. Confined to the stream's
     * event loop.
     */
    final class ReadAhead {
        private int bytes;

        /** Returns the new read-ahead, at most {@code wanted}. {@code unused} is credit that the client still has. */
        int resize(long wanted, int unused) {
            if (bytes == 0 && wanted == 0 && unused <= 0) {
                return 0;
            }
            while (true) {
                long total = readAheadBytes.get();
                int otherStreams = readAheadStreams.get() - Integer.signum(bytes);
                long share = Math.max(0, limitBytes / 4 - (total - bytes)) / (4 + otherStreams);
                int granted = (int) Math.min(wanted, Math.min(share, READ_AHEAD_MAX));
                int held = Math.max(granted, unused);
                if (held == bytes) {
                    return granted;
                } else if (readAheadBytes.compareAndSet(total, total - bytes + held)) {
                    readAheadStreams.addAndGet(Integer.signum(held) - Integer.signum(bytes));
                    bytes = held;
                    return granted;
                }
            }
        }
    }

    /** One client connection's memory. Fair shares and evictions apply per connection. */
    public final class Connection {
        private final Consumer<String> onEvicted;
        private final Set<Account> accounts = new HashSet<>();
        private long reserved;
        private volatile long charged;
        private volatile long growth;
        private volatile boolean closed;

        private Connection(Consumer<String> onEvicted) {
            this.onEvicted = onEvicted;
        }

        public synchronized Account openAccount() {
            Account account = new Account(this);
            account.open = !closed && accounts.add(account);
            return account;
        }

        /** Reserves memory for a request; {@code onGranted} runs only if the reservation had to wait. */
        public Reservation reserve(int bytes, Runnable onGranted) {
            Reservation reservation = new Reservation(this, bytes, onGranted);
            if (!reservation.tryGrantFromPool()) {
                synchronized (MemoryBudget.this) {
                    if (!reservation.tryGrant()) {
                        waiting.add(reservation);
                    }
                }
            }
            enforceLimit();
            return reservation;
        }

        /** Returns a granted reservation, or null if memory is short. */
        @Nullable
        Reservation tryReserve(int bytes) {
            Reservation reservation = new Reservation(this, bytes, () -> {});
            return spareBytes() >= bytes && reservation.tryGrantFromPool() ? reservation : null;
        }

        private synchronized void addRunningTimers(List<StallTimer> running) {
            for (Account account : accounts) {
                if (account.progressNanos != STOPPED) {
                    running.add(new StallTimer(account, account.progressNanos));
                }
            }
        }

        public boolean isClosed() {
            return closed;
        }

        /** Closes its accounts. Reservations stay until they are released: a partition may still hold the request. */
        public void close() {
            synchronized (MemoryBudget.this) {
                connections.remove(this);
                synchronized (this) {
                    closed = true;
                    List.copyOf(accounts).forEach(Account::close);
                }
            }
        }

        private void evict(String reason) {
            evictions++;
            close();
            onEvicted.accept(reason);
        }
    }

    /** Charges that are released together, like a stream's. Calls after {@link #close} have no effect. */
    public final class Account implements CallMemory {
        private final Connection connection;
        private long bytes;
        private long growth;
        private boolean open;

        /** STOPPED unless only the client can free this memory. */
        private volatile long progressNanos = STOPPED;

        /** The unreleased bytes of its last large response; at most {@link #bytes}. */
        private volatile long largeBytes;

        private Account(Connection connection) {
            this.connection = connection;
        }

        /** May evict any connection, including its own. */
        @Override
        public void charge(long amount) {
            if (amount > LARGE_RESPONSE_BYTES_MIN && amount <= LARGE_RESPONSE_BYTES_MAX) {
                chargeLarge(amount);
            } else {
                add(amount);
            }
            enforceLimit();
        }

        private void chargeLarge(long amount) {
            synchronized (MemoryBudget.this) {
                synchronized (connection) {
                    add(amount);
                    if (open && amount > largeResponseBytes()) {
                        largeResponse = this;
                        largeBytes = amount;
                    }
                }
            }
        }

        @Override
        public void release(long amount) {
            add(-amount);
        }

        private void add(long delta) {
            synchronized (connection) {
                if (open && delta != 0) {
                    bytes += delta;
                    connection.charged += delta;
                    chargedBytes.addAndGet(delta);
                    if (largeBytes > 0 && delta < 0) {
                        largeBytes = Math.max(0, largeBytes + delta);
                    }
                }
            }
        }

        private void addGrowth(long delta) {
            synchronized (connection) {
                if (open && delta != 0) {
                    growth += delta;
                    connection.growth += delta;
                    growthBytes.addAndGet(delta);
                }
            }
        }

        public Response newResponse() {
            return new Response(this);
        }

        /** Restarts the stall timer if the client has more to send or read, and stops it otherwise. */
        public void resetStallTimer(boolean running) {
            synchronized (connection) {
                progressNanos = open && running ? clock.nanos() : STOPPED;
            }
        }

        public void close() {
            synchronized (connection) {
                add(-bytes);
                addGrowth(-growth);
                open = false;
                progressNanos = STOPPED;
                connection.accounts.remove(this);
            }
        }
    }

    /** The buffers of one response that is buffered whole, and may grow while memory is spare. Needs no closing. */
    public final class Response implements CallMemory {
        private final Account account;

        /** The budget's response allowance before the first charge. */
        private int baseBytes;

        private long charged;
        private long growth;

        private Response(Account account) {
            this.account = account;
        }

        /** Includes 7/8 of the growth that others leave. Ask before the first charge, and every few megabytes. */
        @Override
        public synchronized int responseAllowance() {
            if (charged == 0) {
                baseBytes = MemoryBudget.this.responseAllowance();
            }
            long free = growth + Math.min(growthBytesMax() - growthBytes.get(), spareBytes());
            return (int) Math.min(Integer.MAX_VALUE, baseBytes + Math.max(0, free) / 8 * 7);
        }

        /** The first charge is never growth, because the first batch is sent whatever its size. */
        @Override
        public synchronized void charge(long amount) {
            if (charged == 0 || charged + growth + amount <= baseBytes) {
                charged += amount;
                account.charge(amount);
            } else {
                growth += amount;
                account.addGrowth(amount);
                enforceLimit();
            }
        }

        @Override
        public synchronized void release(long amount) {
            long ofGrowth = Math.min(amount, growth);
            growth -= ofGrowth;
            account.addGrowth(-ofGrowth);
            charged -= amount - ofGrowth;
            account.release(amount - ofGrowth);
        }
    }

    /** Memory for one request body. Its holder releases it, granted or not. */
    public final class Reservation {
        private final Connection connection;
        private final Runnable onGranted;
        private volatile int bytes;

        /** Leaves IN_POOL under the connection's lock, and the other states under the budget's. */
        private volatile ReservationState state = ReservationState.WAITING;

        private Reservation(Connection connection, int bytes, Runnable onGranted) {
            this.connection = connection;
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        public boolean isGranted() {
            ReservationState now = state;
            return now == ReservationState.IN_POOL || now == ReservationState.OVERDRAFT;
        }

        /** A connection's total must not exceed what remains free afterwards, which leaves room for smaller ones. */
        private boolean tryGrantFromPool() {
            synchronized (connection) {
                long total;
                do {
                    total = reservedBytes.get();
                    if (connection.reserved + bytes > Math.max(GUARANTEED_BYTES, poolBytes - total - bytes)) {
                        return false;
                    }
                } while (!reservedBytes.compareAndSet(total, total + bytes));
                connection.reserved += bytes;
                state = ReservationState.IN_POOL;
                return true;
            }
        }

        private boolean tryGrant() {
            if (tryGrantFromPool()) {
                return true;
            } else if (overdraft == null) {
                overdraft = this;
                state = ReservationState.OVERDRAFT;
                return true;
            }
            smallestWaitingBytes = Math.min(smallestWaitingBytes, bytes);
            return false;
        }

        /**
         * Reserves memory for a request that turned out larger; its holder keeps this reservation until that is
         * granted. An overdraft passes to its successor at once. Its holder therefore never waits, which prevents a
         * deadlock.
         */
        Reservation successor(int newBytes) {
            synchronized (MemoryBudget.this) {
                if (overdraft != this) {
                    return connection.reserve(newBytes, onGranted);
                }
                Reservation next = new Reservation(connection, newBytes, onGranted);
                state = ReservationState.RELEASED;
                next.state = ReservationState.OVERDRAFT;
                overdraft = next;
                enforceLimit();
                return next;
            }
        }

        /** Reduces a granted reservation to {@code newBytes}, and frees the rest. */
        public void shrink(long newBytes) {
            if (state == ReservationState.OVERDRAFT) {
                synchronized (MemoryBudget.this) {
                    if (overdraft == this && newBytes < bytes) {
                        bytes = (int) newBytes;
                        overdraft = null;
                        tryGrant(); // moves into the pool if it fits there now
                        grantWaiting(false);
                    }
                }
            }
            if (newBytes < bytes) {
                returnToPool(newBytes, ReservationState.IN_POOL, false);
            }
        }

        /** Idempotent. */
        public void release() {
            ReservationState now = state;
            if (now == ReservationState.WAITING || now == ReservationState.OVERDRAFT) {
                synchronized (MemoryBudget.this) {
                    if (waiting.remove(this)) {
                        state = ReservationState.RELEASED;
                    } else if (overdraft == this) {
                        state = ReservationState.RELEASED;
                        overdraft = null;
                        grantWaiting(connection.closed);
                    }
                }
            }
            returnToPool(0, ReservationState.RELEASED, connection.closed);
            enforceLimit();
        }

        private void returnToPool(long keptBytes, ReservationState next, boolean newestFirst) {
            synchronized (connection) {
                if (state != ReservationState.IN_POOL || keptBytes > bytes) {
                    return;
                }
                connection.reserved -= bytes - keptBytes;
                reservedBytes.addAndGet(keptBytes - bytes);
                bytes = (int) keptBytes;
                state = next;
            }
            // A request waits only if it found the pool full during an overdraft, so none can miss these bytes.
            if (overdraft != null) {
                grantWaiting(newestFirst);
            }
        }
    }
}
