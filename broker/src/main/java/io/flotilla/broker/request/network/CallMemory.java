package io.flotilla.broker.request.network;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.Objects;
import java.util.function.LongUnaryOperator;

/** Lets a streaming service count what it keeps after {@code onMessage} returns against the {@link MemoryBudget}. */
public interface CallMemory {
    Attributes.Key<CallMemory> ATTRIBUTE = Attributes.Key.create("flotilla-call-memory");

    /** For calls on a listener without a budget. */
    CallMemory UNCOUNTED = new CallMemory() {
        @Override
        public void charge(long bytes) {}

        @Override
        public void release(long bytes) {}
    };

    static CallMemory of(ServerCall<?, ?> call) {
        return Objects.requireNonNullElse(call.getAttributes().get(ATTRIBUTE), UNCOUNTED);
    }

    /**
     * Keeps the current request's memory reserved, even beyond the end of the call. Call it at most once, within
     * {@code onMessage}.
     *
     * @return releases the memory; must be run, on any thread
     */
    default Runnable retainRequest() {
        return () -> {};
    }

    /**
     * Makes each request wait until its overhead can be reserved in addition to its bytes. Call it when the call
     * starts.
     *
     * @param overheadBytes maps a request's length to the most additional memory that serving it takes
     */
    default void reserveOverhead(LongUnaryOperator overheadBytes) {}

    /**
     * Reduces the overhead that is reserved for the current request to what it needs. Call it within {@code onMessage},
     * before {@link #retainRequest}.
     *
     * @return the part of {@code overheadBytes} that is not reserved
     */
    default long shrinkOverhead(long overheadBytes) {
        return overheadBytes;
    }

    /** How many response bytes the call may buffer now; see {@link MemoryBudget#responseAllowance}. Any thread. */
    default int responseAllowance() {
        return Integer.MAX_VALUE;
    }

    /** Counts memory until it is released or the call ends. Any thread. */
    void charge(long bytes);

    void release(long bytes);
}
