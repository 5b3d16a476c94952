package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads back the objects of the partitions that this broker leads, one at a time and at a limited rate, and reports the
 * bad ones to their {@link DamagedObjects}. Objects whose records are all local can still be replaced, so they get
 * every other turn, however long the history is. Remote loop only.
 */
final class ObjectScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectScrubber.class);
    private static final Backoff.Limits FAILURE_BACKOFF = new Backoff.Limits(1_000, 60_000);

    /** A pass waits at this many, which bounds their memory and forgets none. */
    private static final int DAMAGED_PER_PASS_MAX = 16;

    /** What an object counts against the rate at least, which bounds the requests. */
    private static final int OBJECT_BYTES_MIN = 64 << 10;

    private enum Range {
        LOCAL,
        HISTORY;

        Range other() {
            return this == LOCAL ? HISTORY : LOCAL;
        }
    }

    private record Visit(PartitionTask task, Range range, ScrubPass pass, long offset, long rangeStart) {}

    private final RemoteLogManager manager;
    private final Collection<PartitionTask> tasks;
    private final RemoteSettings.Scrub settings;
    private final Backoff backoff = new Backoff(FAILURE_BACKOFF);
    private Range lastRange = Range.HISTORY;
    private boolean running;

    /** @param tasks a live view */
    ObjectScrubber(RemoteLogManager manager, Collection<PartitionTask> tasks) {
        this.manager = manager;
        this.tasks = tasks;
        this.settings = manager.ports.settings().scrub();
    }

    /** Runs until no object is due. */
    void start() {
        if (!running && settings.bytesPerSecond() > 0) {
            running = true;
            step();
        }
    }

    private void step() {
        var random = new Random(manager.uuids.get().getLeastSignificantBits());
        Optional<Visit> next = manager.generation
                .get()
                .flatMap(verified -> choose(lastRange.other(), random).or(() -> choose(lastRange, random)));
        running = next.isPresent();
        next.ifPresent(visit -> {
            lastRange = visit.range();
            manager.whenDone(
                    manager.find(visit.task().leader, visit.offset(), 1),
                    found -> onFound(visit, found),
                    cause -> onFailed(visit, cause));
        });
    }

    /** Among partitions in a random order, for the same reason that a pass starts at a random offset. */
    private Optional<Visit> choose(Range range, Random random) {
        List<PartitionTask> all = List.copyOf(tasks);
        int first = random.nextInt(Math.max(1, all.size()));
        for (int i = 0; i < all.size(); i++) {
            PartitionTask task = all.get((first + i) % all.size());
            CommittedLog log = task.leader.committed();
            if (log == null || !log.tiered().hasObjects()) {
                continue;
            }
            long start = log.tiered().manifest().getStartOffset();
            long end = log.tiered().endOffset();
            long localStart = Math.max(start, Math.min(log.view().logStart(), end));
            long from = range == Range.LOCAL ? localStart : start;
            long to = range == Range.LOCAL ? end : localStart;
            ScrubPass pass = range == Range.LOCAL ? task.localScrub : task.historyScrub;
            long offset = pass.next(from, to, manager.clock.nanos(), random);
            if (offset != ScrubPass.NONE && task.damaged.countIn(from, to) < DAMAGED_PER_PASS_MAX) {
                return Optional.of(new Visit(task, range, pass, offset, from));
            }
        }
        return Optional.empty();
    }

    private void onFound(Visit visit, List<RemoteObject> found) {
        if (found.isEmpty()) { // a trim has overtaken the lookup
            pause(0);
            return;
        }
        RemoteObject object = found.get(0);
        visit.pass().onVisited(visit.offset(), object.getBaseOffset(), object.getNextOffset());
        long start = visit.task().manifest.targetStart();
        boolean belongsToHistory = visit.range() == Range.LOCAL
                && object.getBaseOffset() < visit.rangeStart()
                && start < visit.rangeStart();
        Optional<ObjectVerifier> verifier = manager.verifier(visit.task().leader, object);
        if (belongsToHistory || verifier.isEmpty() || visit.task().damaged.contains(object)) {
            pause(0);
        } else {
            verify(visit, verifier.get());
        }
    }

    private void verify(Visit visit, ObjectVerifier verifier) {
        manager.whenDone(
                verifier.verifyFrom(0),
                defect -> {
                    long bytes = defect.map(ObjectVerifier.Defect::position)
                            .orElse((long) verifier.object().getSizeBytes()
                                    + verifier.object().getFooterBytes());
                    manager.scrubbedBytes.addAndGet(bytes);
                    backoff.reset();
                    defect.ifPresent(found -> visit.task().onDefect(verifier, found));
                    pause(bytes);
                },
                cause -> onFailed(visit, cause));
    }

    /** An object that the store refuses is left to the next pass, or it would keep this one from all others. */
    private void onFailed(Visit visit, Throwable cause) {
        TieredLeader leader = visit.task().leader;
        if (!leader.isEnded() && (cause instanceof ObjectStoreException || backoff.failures() > 2)) {
            LOG.warn(
                    "Failed to verify the object with offset {} of {}-{}: {}",
                    visit.offset(),
                    leader.config().topic(),
                    leader.id().partition(),
                    cause.getMessage());
        }
        manager.ports.loop().after(backoff.nextNanos(), this::step);
    }

    private void pause(long bytes) {
        long nanos = TimeUnit.SECONDS.toNanos(Math.max(bytes, OBJECT_BYTES_MIN)) / settings.bytesPerSecond();
        manager.ports.loop().after(nanos, this::step);
    }
}
