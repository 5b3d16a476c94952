package io.flotilla.broker.request.network;

import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.time.Clock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The {@link ResponseWriter}s of one listener, and what they share. Thread-safe. */
final class ResponseWriters {
    private final MemoryBudget budget;
    private final Function<@Nullable LogSlice, Executor> readers;
    private final Clock clock;
    private final ThrottledWarning stalls;
    private final Set<ResponseWriter> active = ConcurrentHashMap.newKeySet();

    /** @param readers where to read the rest of a response, given its slice if that is known */
    ResponseWriters(MemoryBudget budget, Function<@Nullable LogSlice, Executor> readers, Clock clock) {
        this.budget = budget;
        this.readers = readers;
        this.clock = clock;
        this.stalls = new ThrottledWarning(ResponseWriters.class, clock);
    }

    MemoryBudget budget() {
        return budget;
    }

    Executor readerOf(@Nullable LogSlice slice) {
        return readers.apply(slice);
    }

    long nowNanos() {
        return clock.nanos();
    }

    void add(ResponseWriter writer) {
        active.add(writer);
    }

    void remove(ResponseWriter writer) {
        active.remove(writer);
    }

    void warnOfStall(String message) {
        stalls.warn(message);
    }

    void resetStalled() {
        long nowNanos = clock.nanos();
        active.forEach(writer -> writer.resetIfStalled(nowNanos));
    }
}
