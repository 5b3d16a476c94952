package io.flotilla.gateway.queue;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/**
 * Decides which leader a stream asks first while there is a backlog: the one with the oldest records, with a head start
 * for this broker, whose records need no forwarding. Thread-safe.
 */
public final class LeaderRanking {
    private static final long LOCAL_HEAD_START_MS = 1_000;
    /** Older responses are ignored, so that no leader is passed over for longer. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Map<Integer, Response> lastResponses = new TreeMap<>();

    private record Response(long rank, long nanos) {}

    /**
     * @param full whether the leader returned as many records as were requested
     * @param sinceMs when the last of them was appended or became due
     */
    synchronized void onResponse(int broker, boolean local, boolean full, long sinceMs, long nowNanos) {
        long rank = full ? sinceMs - (local ? LOCAL_HEAD_START_MS : 0) : Long.MAX_VALUE;
        lastResponses.put(broker, new Response(rank, nowNanos));
    }

    /** Sorts the leaders to ask first to the front. Those of equal rank keep their order. */
    synchronized <T> void sort(List<T> leaders, ToIntFunction<T> broker, long nowNanos) {
        leaders.sort(Comparator.comparingLong(leader -> {
            Response last = lastResponses.get(broker.applyAsInt(leader));
            return last == null || nowNanos - last.nanos() > EXPIRY_NANOS ? Long.MIN_VALUE : last.rank();
        }));
    }
}
