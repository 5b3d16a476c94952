package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads tiered records. Thread-safe; never blocks. Each future completes within a few seconds, on a thread that must
 * not block, or fails with a retriable FlotillaException.
 */
public interface RemoteReader {
    /**
     * A local copy of the batches around an offset; already complete if it is cached. Read it promptly: after its
     * eviction it throws as a truncated log does. Callers share the future, and must not cancel it.
     *
     * @param localStart where read-ahead stops
     */
    CompletableFuture<LogView> chunk(ManifestId id, long offset, long localStart);

    /** The first record in {@code [from, to)} at or after the timestamp. */
    CompletableFuture<Optional<TimestampedOffset>> findByTimestamp(ManifestId id, long from, long to, long timestampMs);

    /** The first record in {@code [from, to)} with the largest timestamp, if that is at least {@code leastMs}. */
    CompletableFuture<Optional<TimestampedOffset>> maxTimestamp(ManifestId id, long from, long to, long leastMs);

    /** The time of the newest record in the object that has the offset. Needs only the manifest. */
    CompletableFuture<Long> newestMs(ManifestId id, long offset);

    /** Some consecutive objects, from the one that has the offset; none after the last. Needs only the manifest. */
    CompletableFuture<List<RemoteObject>> objects(ManifestId id, long offset);

    /** The error for a chunk that could not be downloaded, or read from the cache. */
    static FlotillaError errorOf(@Nullable Throwable failure) {
        return failure != null && StatusErrors.unwrap(failure) instanceof FlotillaException known
                ? known.error()
                : FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR,
                        "the cached copy of remote records was evicted or is unreadable; retry");
    }
}
