package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how many of a queue's remote bytes are unfinished, since only those count against its size limit. Objects
 * are never rewritten, so each counts with the unfinished share of its offsets. Remote loop only.
 */
final class UnfinishedBytes {
    private static final int OBJECTS_PER_LOOKUP = 100;

    /** Each further lookup delays the next estimate, which bounds the coordinator's work for a long manifest. */
    private static final long LOOKUP_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** An estimate is repeated only if this has changed. */
    private record Input(long startOffset, long endOffset, long unfinishedOffsets) {}

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final ManifestUpdater manifest;
    private @Nullable Input estimated;
    private @Nullable Estimate running;
    private long nextNanos;

    UnfinishedBytes(RemoteLogManager manager, TieredLeader leader, ManifestUpdater manifest) {
        this.manager = manager;
        this.leader = leader;
        this.manifest = manifest;
        this.nextNanos = manager.clock.nanos();
    }

    void advance() {
        ShareRetention shares = leader.log().shareRetention();
        FinishedOffsets finished = shares.lastReported();
        if (running != null || finished == null || !shares.discountsRemote() || manager.clock.nanos() - nextNanos < 0) {
            return;
        }
        long start = manifest.tiered().manifest().getStartOffset();
        long end = manifest.tiered().endOffset();
        var input = new Input(start, end, finished.unfinishedIn(start, end));
        if (!input.equals(estimated)) {
            running = new Estimate(input, finished);
            running.continueAt(start);
        }
    }

    private final class Estimate {
        private final Input input;
        private final FinishedOffsets finished;
        private long bytes;
        private int lookups;

        Estimate(Input input, FinishedOffsets finished) {
            this.input = input;
            this.finished = finished;
        }

        /** Ends with the manifest as the leader will have seen it last, which may have grown meanwhile. */
        void continueAt(long offset) {
            long from = finished.nextUnfinished(offset);
            if (from >= manifest.tiered().endOffset() || leader.isEnded()) {
                leader.onUnfinishedBytes(bytes);
                end(input);
                return;
            }
            lookups++;
            manager.requests.acquire(() -> manager.whenDone(
                    manager.find(leader, from, OBJECTS_PER_LOOKUP),
                    objects -> onFound(from, objects),
                    cause -> manager.requests.releaseAfterFailure(() -> end(null))));
        }

        private void onFound(long from, List<RemoteObject> objects) {
            manager.requests.releaseAfterSuccess();
            long next = from;
            for (RemoteObject object : objects) {
                if (object.getNextOffset() <= manifest.tiered().endOffset()) {
                    next = object.getNextOffset();
                    long unfinished = finished.unfinishedIn(Math.max(from, object.getBaseOffset()), next);
                    bytes += Math.round((double) object.getSizeBytes() * unfinished / (next - object.getBaseOffset()));
                }
            }
            if (next > from) {
                continueAt(next);
            } else { // a trim has overtaken the lookup
                end(null);
            }
        }

        private void end(@Nullable Input completed) {
            estimated = completed;
            running = null;
            nextNanos = manager.clock.nanos() + (lookups - 1) * LOOKUP_PAUSE_NANOS;
        }
    }
}
