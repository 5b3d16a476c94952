package io.flotilla.broker.coordinator.share;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Divides the heap for share partitions among those that one broker leads. A group may use four fifths of what the
 * other groups leave, and a partition four fifths of what its group's other partitions leave of that. Busy ones thus
 * converge on equal shares, idle ones take none, and some memory is always free. Thread-safe.
 */
public final class ShareQuota {

    /** Lets every share partition park a few pages. */
    static final long PARKED_BYTES_MIN = 8 << 10;

    /** What a load reserves before it knows the size of the state. */
    static final long SMALL_LOAD_BYTES = 16 << 10;

    private static final long SWEPT_BYTES_MAX = 1 << 20;

    private final long limitBytes;
    private final Usage total = new Usage();
    private final Map<String, Usage> groups = new TreeMap<>();
    private final Reservations scans = new Reservations();
    private final Reservations loads = new Reservations();

    private static final class Usage {
        long residentBytes;
        long parkedBytes;
        int accounts;
    }

    private static final class Reservations {
        long bytes;

        /** What the refused accounts have asked for, oldest first. */
        final Map<Account, Long> waiting = new LinkedHashMap<>();
    }

    public ShareQuota(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Includes reservations. */
    public synchronized long usedBytes() {
        return total.residentBytes + total.parkedBytes + scans.bytes + loads.bytes;
    }

    /** @param onAvailable runs on any thread, when a refused reservation is worth repeating */
    synchronized Account open(String group, Runnable onAvailable) {
        Usage usage = groups.computeIfAbsent(group, name -> new Usage());
        usage.accounts++;
        return new Account(group, usage, onAvailable);
    }

    /**
     * One scan and one load at a time may exceed the limit, since only delivery frees locks and summaries. Loads leave
     * room for scans, because a coordinator can take seconds to fail.
     */
    private boolean fits(Reservations kind, long bytes) {
        long freeBytes = limitBytes - usedBytes();
        if (kind.equals(scans)) {
            return bytes <= freeBytes || scans.bytes == 0;
        }
        return bytes <= freeBytes - limitBytes / 8
                || (loads.bytes == 0 && (freeBytes > 0 || bytes <= SMALL_LOAD_BYTES));
    }

    /** Wakes one account, whose next {@link Account#charge} wakes the next. */
    private void wakeNext(Reservations kind) {
        Account next;
        synchronized (this) {
            if (kind.waiting.isEmpty()) {
                return;
            }
            Map.Entry<Account, Long> first = kind.waiting.entrySet().iterator().next();
            if (!fits(kind, first.getValue())) {
                return;
            }
            next = first.getKey();
            kind.waiting.remove(next);
        }
        next.onAvailable.run();
    }

    private static long share(long poolBytes, long totalBytes, long groupBytes, long ownBytes) {
        long groupShare = (poolBytes - (totalBytes - groupBytes)) / 5 * 4;
        return (groupShare - (groupBytes - ownBytes)) / 5 * 4;
    }

    /** The memory of one share partition, whose leader closes it. It has at most one reservation. */
    final class Account {
        private final String name;
        private final Usage group;
        private final Runnable onAvailable;
        private long residentBytes;
        private long parkedBytes;
        private long reservedBytes;
        private Reservations reservedIn = loads;

        private Account(String name, Usage group, Runnable onAvailable) {
            this.name = name;
            this.group = group;
            this.onAvailable = onAvailable;
        }

        /** The last quarter of the limit is for reservations, and for newcomers until the others have shrunk. */
        long residentBytesMax() {
            synchronized (ShareQuota.this) {
                return Math.max(
                        limitBytes / 8 / Math.max(1L, (long) groups.size() * group.accounts),
                        share(
                                limitBytes / 4 * 3 - total.parkedBytes,
                                total.residentBytes,
                                group.residentBytes,
                                residentBytes));
            }
        }

        /** Summaries compete only with each other, for half of the limit, since resident records can make way. */
        long parkedBytesMax() {
            synchronized (ShareQuota.this) {
                return Math.max(
                        PARKED_BYTES_MIN, share(limitBytes / 2, total.parkedBytes, group.parkedBytes, parkedBytes));
            }
        }

        /** Whether a sweep may park more. Counting must leave most memory to delivery, here and on the coordinator. */
        boolean hasRoomToSweep() {
            synchronized (ShareQuota.this) {
                return parkedBytes < (total.parkedBytes < limitBytes / 8 ? SWEPT_BYTES_MAX : PARKED_BYTES_MIN);
            }
        }

        /** Whether evictions, which no limit refuses, have taken the summaries well past their half. */
        boolean areSummariesOverQuota() {
            synchronized (ShareQuota.this) {
                return total.parkedBytes >= limitBytes / 8 * 5;
            }
        }

        /** What a partition that cannot park may add. Some memory stays free, or no large state could be loaded. */
        long growthBytesMax() {
            return Math.min(residentBytesMax(), limitBytes - limitBytes / 16 - usedBytes());
        }

        boolean reserveScan(long bytes) {
            return reserve(scans, bytes);
        }

        boolean reserveLoad(long bytes) {
            return reserve(loads, bytes);
        }

        private boolean reserve(Reservations kind, long bytes) {
            synchronized (ShareQuota.this) {
                if (!fits(kind, bytes)) {
                    kind.waiting.put(this, bytes);
                    return false;
                }
                kind.waiting.remove(this);
                kind.bytes += bytes;
                reservedIn = kind;
                reservedBytes = bytes;
                return true;
            }
        }

        /** Sets the heap that is in use. */
        void charge(long resident, long parked) {
            update(resident, parked, 0);
        }

        /** Replaces the reservation with the heap that is now in use. */
        void settle(long resident, long parked) {
            update(resident, parked, reservedBytes);
        }

        private void update(long resident, long parked, long releasedBytes) {
            synchronized (ShareQuota.this) {
                for (Usage usage : List.of(total, group)) {
                    usage.residentBytes += resident - residentBytes;
                    usage.parkedBytes += parked - parkedBytes;
                }
                residentBytes = resident;
                parkedBytes = parked;
                reservedIn.bytes -= releasedBytes;
                reservedBytes -= releasedBytes;
            }
            wakeNext(scans);
            wakeNext(loads);
        }

        void close() {
            synchronized (ShareQuota.this) {
                scans.waiting.remove(this);
                loads.waiting.remove(this);
                if (--group.accounts == 0) {
                    groups.remove(name);
                }
            }
            settle(0, 0);
        }
    }
}
