package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for damage in what one broker has saved in one generation, and reports it to the next round. It reads the
 * ranges slowly, in the order of their objects' names. It also lists the objects, which finds a missing one sooner.
 * Each of the two runs one step at a time, until {@link #stop}.
 */
final class BackupScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(BackupScrubber.class);

    /** Finding the next objects takes reading every page, so it finds this many at once. */
    private static final int OBJECTS_PER_SEARCH = 256;

    /** A request counts as at least this size, which bounds the rate of requests. */
    private static final int REQUEST_BYTES_MIN = 64 << 10;

    /** A restarted broker waits to lead its partitions again, or its pass would skip their objects. */
    private static final long START_DELAY_MS = 600_000;

    private final RemotePorts ports;
    private final RemoteSettings.Scrub settings;
    private final Clock clock;
    private final LogUploads uploads;
    private final SavedLogs source;
    private final LongAdder verifiedBytes;

    /** The next objects of this pass, each with the broker's ranges in it. */
    private NavigableMap<String, List<ObjectRange>> next = new TreeMap<>();

    private volatile ScrubPosition position;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile boolean stopped;

    BackupScrubber(
            RemotePorts ports, Clock clock, LogUploads uploads, ScrubPosition position, LongAdder verifiedBytes) {
        this.ports = ports;
        this.settings = ports.settings().scrub();
        this.clock = clock;
        this.uploads = uploads;
        this.source = new SavedLogs(ports.store(), uploads.keys());
        this.position = position;
        this.verifiedBytes = verifiedBytes;
    }

    /** Idempotent. Call after an upload. */
    void start() {
        if (started.getAndSet(true)) {
            return;
        }
        repeat(0, this::findMissing);
        if (settings.bytesPerSecond() > 0) {
            repeat(Math.min(settings.intervalMs(), START_DELAY_MS), this::scrub);
        }
    }

    void stop() {
        stopped = true;
    }

    /** Any damage before it has been reported. */
    ScrubPosition position() {
        return position;
    }

    /** @param step returns the delay in milliseconds before it runs again */
    private void repeat(long delayMs, Supplier<CompletableFuture<Long>> step) {
        ports.loop().after(TimeUnit.MILLISECONDS.toNanos(delayMs), () -> {
            if (!stopped) {
                var unused = CompletableFuture.completedFuture(step)
                        .thenComposeAsync(Supplier::get, ports.io())
                        .exceptionally(failure -> {
                            if (!stopped) {
                                LOG.info("Verifying the backup has paused: {}", CheckpointRound.reason(failure));
                            }
                            return ports.settings().backupIntervalMs();
                        })
                        .thenAccept(nextMs -> repeat(nextMs, step));
            }
        });
    }

    private CompletableFuture<Long> findMissing() {
        Set<String> names = new HashSet<>();
        return uploads.forEachRange((range, page) -> names.add(range.getName()))
                .thenCompose(done -> removeListed(names, ""))
                .thenApply(done -> {
                    String folder = uploads.keys().backup();
                    names.forEach(name ->
                            uploads.damaged().report(name, ports.store().uri(folder + name) + " does not exist"));
                    return ports.settings().sweepIntervalMs();
                });
    }

    private CompletableFuture<?> removeListed(Set<String> names, String after) {
        String folder = uploads.keys().backup();
        return ports.store().list(folder, after).thenCompose(page -> {
            page.forEach(object -> names.remove(object.key().substring(folder.length())));
            return names.isEmpty() || page.size() < ObjectStore.PAGE_ENTRIES
                    ? CompletableFuture.completedFuture(true)
                    : removeListed(names, page.get(page.size() - 1).key()).thenApply(done -> true);
        });
    }

    private CompletableFuture<Long> scrub() {
        if (position.getLastRound() == 0) {
            long idleMs = clock.wallMs() - position.getEndedMs();
            if (position.getEndedMs() > 0 && idleMs >= 0 && idleMs < settings.intervalMs()) {
                return CompletableFuture.completedFuture(settings.intervalMs() - idleMs);
            }
            // Without the later rounds, a pass ends even if the backup grows faster than it is read.
            position = position.toBuilder().setLastRound(uploads.round()).build();
        }
        return next.isEmpty()
                ? findNext()
                : verify(next.firstKey(), next.firstEntry().getValue());
    }

    private CompletableFuture<Long> findNext() {
        NavigableMap<String, List<ObjectRange>> found = new TreeMap<>();
        return uploads.forEachRange((range, page) -> {
                    String name = range.getName();
                    if (name.compareTo(position.getAfterName()) > 0 && Packs.round(name) <= position.getLastRound()) {
                        found.computeIfAbsent(name, first -> new ArrayList<>()).add(range);
                        if (found.size() > OBJECTS_PER_SEARCH) {
                            found.pollLastEntry();
                        }
                    }
                })
                .thenApply(done -> {
                    next = found;
                    if (found.isEmpty()) {
                        position = ScrubPosition.newBuilder()
                                .setEndedMs(clock.wallMs())
                                .build();
                    }
                    return found.isEmpty() ? settings.intervalMs() : 0;
                });
    }

    private CompletableFuture<Long> verify(String name, List<ObjectRange> ranges) {
        CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
        long downloaded = 0;
        for (List<ObjectRange> span : SavedLogs.spans(ranges)) {
            chain = chain.thenCompose(done -> source.verifySpan(span));
            downloaded += Math.max(REQUEST_BYTES_MIN, SavedLogs.spanBytes(span));
        }
        long delayMs = TimeUnit.SECONDS.toMillis(downloaded) / settings.bytesPerSecond();
        return chain.handle((done, failure) -> {
            if (failure != null) {
                uploads.damaged().report(name, SavedLogs.damage(failure));
            }
            ranges.forEach(range -> verifiedBytes.add(range.getSizeBytes()));
            next.remove(name);
            position = position.toBuilder().setAfterName(name).build();
            return delayMs;
        });
    }
}
