package io.flotilla.broker.coordinator.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes and checks the heartbeat objects by which clusters that share a bucket and a cluster id detect each other.
 * Thread-safe; polls must not overlap.
 *
 * <p>A restored cluster writes to a new generation, which is a folder of the bucket, and still reads the objects of
 * earlier generations. It must not adopt those, and so start to delete their objects, while another cluster reads them.
 * Each broker therefore rewrites the heartbeat of its current generation once a minute. The first line is an expiry
 * time, five minutes ahead, and the other lines name the generations that the cluster reads. {@link #requireUnused}
 * fails if an unexpired heartbeat of another generation names one that is to be adopted.
 */
public final class Heartbeats {
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long VALID_MS = TimeUnit.MINUTES.toMillis(5);
    private static final int BYTES_MAX = 1 << 20;
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    private final String clusterId;
    private final CurrentGeneration generation;
    private final ObjectStore store;
    private final Clock clock;
    private @Nullable ObjectKeys written;
    private long writtenNanos;

    public Heartbeats(String clusterId, CurrentGeneration generation, ObjectStore store, Clock clock) {
        this.clusterId = clusterId;
        this.generation = generation;
        this.store = store;
        this.clock = clock;
    }

    /** Writes the heartbeat if it is due. */
    public CompletableFuture<?> poll() {
        ObjectKeys keys = generation.marked().orElse(null);
        if (keys == null || (keys.equals(written) && clock.nanos() - writtenNanos < INTERVAL_NANOS)) {
            return DONE;
        }
        String text = (clock.wallMs() + VALID_MS) + "\n"
                + String.join("\n", generation.all().names());
        return store.put(keys.heartbeat(), text.getBytes(UTF_8)).thenRun(() -> {
            written = keys;
            writtenNanos = clock.nanos();
        });
    }

    /** Fails with a FlotillaException, unless the store shows that no other cluster uses these generations. */
    public CompletableFuture<?> requireUnused(List<String> earlier) {
        if (earlier.isEmpty()) {
            return DONE;
        }
        return store.listFolders(clusterId + "/")
                .exceptionally(failure -> {
                    throw unreadable(failure);
                })
                .thenCompose(folders -> {
                    if (Collections.disjoint(folders, generation.all().names())) {
                        throw refusal(
                                store.uri(clusterId) + " has no generation of this cluster; check remote.storage.uri");
                    }
                    return CompletableFuture.allOf(folders.stream()
                            .filter(folder -> !folder.equals(generation.all().current()))
                            .map(folder -> check(new ObjectKeys(clusterId, folder).heartbeat(), earlier))
                            .toArray(CompletableFuture[]::new));
                });
    }

    private CompletableFuture<?> check(String key, List<String> earlier) {
        return store.get(key, 0, BYTES_MAX, in -> new String(in.readAllBytes(), UTF_8))
                .handle((text, failure) -> {
                    if (failure != null) {
                        if (StatusErrors.unwrap(failure) instanceof ObjectStoreException e
                                && e.kind() == ObjectStoreException.Kind.NOT_FOUND) {
                            return true;
                        }
                        throw unreadable(failure);
                    }
                    List<String> lines = List.of(text.split("\n", -1));
                    Long expiryMs = Longs.tryParse(lines.get(0));
                    if (expiryMs == null) {
                        throw refusal(store.uri(key) + " is corrupt; delete it if its cluster is gone");
                    }
                    if (expiryMs > clock.wallMs() && !Collections.disjoint(lines, earlier)) {
                        throw refusal(
                                "a cluster that needs the earlier generations may still be running: " + store.uri(key)
                                        + " is valid until " + Instant.ofEpochMilli(expiryMs)
                                        + ". A rehearsal must not adopt them; otherwise,"
                                        + " stop that cluster and retry after that time");
                    }
                    return true;
                });
    }

    private static FlotillaException unreadable(Throwable failure) {
        return refusal("cannot check that the earlier generations are unused: "
                + StatusErrors.unwrap(failure).getMessage());
    }

    private static FlotillaException refusal(String message) {
        return FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, message).exception();
    }
}
