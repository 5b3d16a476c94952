package io.flotilla.broker.request.network;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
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
 */
public final class MemoryBudget {
    /** Every connection may reserve, and every stream may send, this much however busy the node is. */
    static final int GUARANTEED_BYTES = 8 << 10;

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

    private final long stallNanos;
    private final Clock clock;
    private final Set<Connection> connections = new LinkedHashSet<>();

    /** Oldest first. Empty unless there is an overdraft. */
    private final Set<Reservation> waiting = new LinkedHashSet<>();

    /** Accounts whose memory only the client can free, least recent progress first. */
    private final Set<Account> awaitingClient = new LinkedHashSet<>();

    /** The one reservation that may exceed the pool. Waiting requests get it oldest first, so that none starves. */
    private @Nullable Reservation overdraft;

    /** Excludes the overdraft. */
    private long reservedBytes;

    /** Excludes growth. */
    private long chargedBytes;

    /** At most {@link #growthBytesMax}, plus what concurrent responses add before they ask again. */
    private long growthBytes;

    /** The account of the one large response that may exceed the limit, so that any record can be fetched. */
    private @Nullable Account largeResponse;

    /** The unreleased bytes of that response; at most the account's bytes. */
    private long largeResponseBytes;

    /** Bytes leased from buffer pools, which have their own limits and belong to no connection. */
    private long pooledBytes;

    /** Since when {@link #makeRoom} has refused every response; Long.MAX_VALUE if it accepted the last one. */
    private long fullSinceNanos = Long.MAX_VALUE;

    /** Flow-control credit of all streams beyond their reservations; at most a quarter of the limit. */
    private long readAheadBytes;

    private int readAheadStreams;

    /** No waiting reservation is smaller. */
    private int smallestWaitingBytes = Integer.MAX_VALUE;

    private long evictions;

    /** @param stallMs how long a client may make no progress on a request or response while memory is short */
    public MemoryBudget(long limitBytes, long stallMs, Clock clock) {
        this.limitBytes = limitBytes;
        this.poolBytes = limitBytes / 8 * 3;
        this.stallNanos = TimeUnit.MILLISECONDS.toNanos(stallMs);
        this.clock = clock;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized long usedBytes() {
        return chargedBytes + growthBytes + pooledBytes + reservedBytes + (overdraft == null ? 0 : overdraft.bytes);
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
    public synchronized int responseAllowance() {
        return (int) Math.max(GUARANTEED_BYTES, Math.min(RESPONSE_ALLOWANCE_MAX, (poolBytes - chargedBytes) / 16));
    }

    /** The last eighth of the limit, into which {@link #makeRoom} admits no response. */
    public long growthBytesMax() {
        return limitBytes / 8;
    }

    /** How much may go to uses that only save time, such as growth and idle buffers; 0 if memory is short. */
    public synchronized long spareBytes() {
        return isShort() ? 0 : Math.max(0, limitBytes / 8 * 7 - usedBytes());
    }

    private boolean isShort() {
        return !waiting.isEmpty() || chargedBytes > poolBytes / 4 * 3;
    }

    /** Counts memory that a pool has leased, or released if negative. */
    public synchronized void addPooled(long delta) {
        pooledBytes += delta;
    }

    /**
     * Returns whether a response that will be buffered whole may be sent now; if not, the caller retries shortly.
     * Pausing at 7/8 of the limit leaves time to detect stalled connections and evict them instead of busy ones.
     */
    public synchronized boolean makeRoom(int responseBytes) {
        long poolGrowthBytes = Math.max(0, limitBytes / 8 - pooledBytes); // headroom, since pools grow unchecked
        while (usedBytes() - growthBytes + poolGrowthBytes + responseBytes > limitBytes / 8 * 7
                && chargedBytes > poolBytes) {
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
        while (evicting) {
            evicting = evictOneStalledFor(stallNanos);
        }
    }

    private boolean evictOneStalledFor(long nanos) {
        if (awaitingClient.isEmpty()) {
            return false;
        }
        Account oldest = awaitingClient.iterator().next();
        long stalledNanos = clock.nanos() - oldest.progressNanos;
        if (stalledNanos < nanos) {
            return false;
        }
        oldest.connection.evict("it made no progress on a request or response for "
                + TimeUnit.NANOSECONDS.toMillis(stalledNanos) + " ms");
        return true;
    }

    private void enforceLimit() {
        while (usedBytes() > limitBytes && chargedBytes - largeResponseBytes > poolBytes) {
            if (evictOneStalledFor(EXHAUSTED_STALL_NANOS)) {
                continue;
            }
            if (growthBytes > 0) {
                Connection largest = Collections.max(connections, Comparator.comparingLong(one -> one.growth));
                largest.evict("its fetch response held the most spare memory, " + largest.growth + " bytes");
            } else {
                evictLargest();
            }
        }
    }

    private void evictLargest() {
        Connection largest = Collections.max(connections, Comparator.comparingLong(one -> one.charged));
        largest.evict("it held the most memory, " + largest.charged + " bytes");
    }

    /** @param newestFirst set when a closed connection freed the memory: the oldest waiters may be dead too */
    private void grantWaiting(boolean newestFirst) {
        long grantable = Math.max(GUARANTEED_BYTES, (poolBytes - reservedBytes) / 2);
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
     * cannot take credit back, so a stream's share stays counted until the client has used it.
     */
    final class ReadAhead {
        private int bytes;

        /** Returns the new read-ahead, at most {@code wanted}. {@code unused} is credit that the client still has. */
        int resize(long wanted, int unused) {
            if (bytes == 0 && wanted == 0 && unused <= 0) {
                return 0; // needs no lock: only the stream's event loop uses this object
            }
            synchronized (MemoryBudget.this) {
                readAheadBytes -= bytes;
                readAheadStreams -= Integer.signum(bytes);
                long share = Math.max(0, limitBytes / 4 - readAheadBytes) / (4 + readAheadStreams);
                int granted = (int) Math.min(wanted, Math.min(share, READ_AHEAD_MAX));
                bytes = Math.max(granted, unused);
                readAheadBytes += bytes;
                readAheadStreams += Integer.signum(bytes);
                return granted;
            }
        }
    }

    /** One client connection's memory. Fair shares and evictions apply per connection. */
    public final class Connection {
        private final Consumer<String> onEvicted;
        private final Set<Account> accounts = new HashSet<>();
        private long reserved;
        private long charged;
        private long growth;
        private volatile boolean closed;

        private Connection(Consumer<String> onEvicted) {
            this.onEvicted = onEvicted;
        }

        public Account openAccount() {
            synchronized (MemoryBudget.this) {
                Account account = new Account(this);
                account.open = !closed && accounts.add(account);
                return account;
            }
        }

        /** Reserves memory for a request; {@code onGranted} runs only if the reservation had to wait. */
        public Reservation reserve(int bytes, Runnable onGranted) {
            synchronized (MemoryBudget.this) {
                Reservation reservation = new Reservation(this, bytes, onGranted);
                if (!reservation.tryGrant()) {
                    waiting.add(reservation);
                }
                enforceLimit();
                return reservation;
            }
        }

        public boolean isClosed() {
            return closed;
        }

        /** Closes its accounts. Reservations stay until they are released: a partition may still hold the request. */
        public void close() {
            synchronized (MemoryBudget.this) {
                closed = true;
                connections.remove(this);
                List.copyOf(accounts).forEach(Account::close);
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
        private long progressNanos;
        private boolean open;

        private Account(Connection connection) {
            this.connection = connection;
        }

        /** May evict any connection, including its own. */
        @Override
        public void charge(long amount) {
            synchronized (MemoryBudget.this) {
                add(amount);
                if (open
                        && amount > Math.max(LARGE_RESPONSE_BYTES_MIN, largeResponseBytes)
                        && amount <= LARGE_RESPONSE_BYTES_MAX) {
                    largeResponse = this;
                    largeResponseBytes = amount;
                }
                enforceLimit();
            }
        }

        @Override
        public void release(long amount) {
            synchronized (MemoryBudget.this) {
                add(-amount);
            }
        }

        private void add(long delta) {
            if (open) {
                bytes += delta;
                connection.charged += delta;
                chargedBytes += delta;
                if (largeResponse == this && delta < 0) {
                    largeResponseBytes = Math.max(0, largeResponseBytes + delta);
                }
            }
        }

        private void addGrowth(long delta) {
            if (open) {
                growth += delta;
                connection.growth += delta;
                growthBytes += delta;
            }
        }

        public Response newResponse() {
            return new Response(this);
        }

        /** Restarts the stall timer if the client has more to send or read, and stops it otherwise. */
        public void resetStallTimer(boolean running) {
            synchronized (MemoryBudget.this) {
                awaitingClient.remove(this);
                if (open && running) {
                    progressNanos = clock.nanos();
                    awaitingClient.add(this);
                }
            }
        }

        public void close() {
            synchronized (MemoryBudget.this) {
                add(-bytes);
                addGrowth(-growth);
                open = false;
                awaitingClient.remove(this);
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
        public int responseAllowance() {
            synchronized (MemoryBudget.this) {
                if (charged == 0) {
                    baseBytes = MemoryBudget.this.responseAllowance();
                }
                long free = growth + Math.min(growthBytesMax() - growthBytes, spareBytes());
                return (int) Math.min(Integer.MAX_VALUE, baseBytes + Math.max(0, free) / 8 * 7);
            }
        }

        /** The first charge is never growth, because the first batch is sent whatever its size. */
        @Override
        public void charge(long amount) {
            synchronized (MemoryBudget.this) {
                if (charged == 0 || charged + growth + amount <= baseBytes) {
                    charged += amount;
                    account.charge(amount);
                } else {
                    growth += amount;
                    account.addGrowth(amount);
                    enforceLimit();
                }
            }
        }

        @Override
        public void release(long amount) {
            synchronized (MemoryBudget.this) {
                long ofGrowth = Math.min(amount, growth);
                growth -= ofGrowth;
                account.addGrowth(-ofGrowth);
                charged -= amount - ofGrowth;
                account.release(amount - ofGrowth);
            }
        }
    }

    /** Memory for one request body. Its holder releases it, granted or not. */
    public final class Reservation {
        private final Connection connection;
        private final Runnable onGranted;
        private int bytes;
        private volatile boolean granted;

        private Reservation(Connection connection, int bytes, Runnable onGranted) {
            this.connection = connection;
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        public boolean isGranted() {
            return granted;
        }

        /** A connection's total must not exceed what remains free afterwards, which leaves room for smaller ones. */
        private boolean tryGrant() {
            long freeAfter = poolBytes - reservedBytes - bytes;
            if (connection.reserved + bytes <= Math.max(GUARANTEED_BYTES, freeAfter)) {
                connection.reserved += bytes;
                reservedBytes += bytes;
                granted = true;
            } else if (overdraft == null) {
                overdraft = this;
                granted = true;
            } else {
                smallestWaitingBytes = Math.min(smallestWaitingBytes, bytes);
            }
            return granted;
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
                granted = false;
                next.granted = true;
                overdraft = next;
                enforceLimit();
                return next;
            }
        }

        /** Reduces a granted reservation to {@code newBytes}, and frees the rest. */
        public void shrink(long newBytes) {
            synchronized (MemoryBudget.this) {
                if (!granted || newBytes >= bytes) {
                    return;
                }
                long freed = bytes - newBytes;
                bytes = (int) newBytes;
                if (overdraft == this) {
                    overdraft = null;
                    tryGrant(); // moves into the pool if it fits there now
                } else {
                    connection.reserved -= freed;
                    reservedBytes -= freed;
                }
                grantWaiting(false);
            }
        }

        /** Idempotent. */
        public void release() {
            synchronized (MemoryBudget.this) {
                if (!granted) {
                    waiting.remove(this);
                    return;
                }
                granted = false;
                if (overdraft == this) {
                    overdraft = null;
                } else {
                    connection.reserved -= bytes;
                    reservedBytes -= bytes;
                }
                grantWaiting(connection.closed);
                enforceLimit();
            }
        }
    }
}
