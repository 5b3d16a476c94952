package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.context.TieredRetention;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, extends and trims the manifest of one leader. At most one request is in flight, so responses arrive in order,
 * and a deletion never waits for an upload. Remote loop only.
 */
final class ManifestUpdater {
    private static final Logger LOG = LoggerFactory.getLogger(ManifestUpdater.class);
    private static final int OBJECTS_PER_TRIM = 100;
    private static final Backoff.Limits REQUEST_BACKOFF = new Backoff.Limits(50, 2_000);

    /** Fewer failures in a row are normal while a coordinator moves or loads. */
    private static final int FAILURES_REPORTED_FROM = 6;

    /** A request lasts from the wait for its permit to its response, or to the end of the backoff after it failed. */
    private enum State {
        /** Earlier leaders may not be fenced, or the manifest differs from what this leader knows. */
        CLOSED,
        OPENING,
        IDLE,
        /** Open, with a trim, commit or lookup. */
        REQUESTING
    }

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final Runnable onStep;
    private final Backoff backoff = new Backoff(REQUEST_BACKOFF);
    private State state = State.CLOSED;

    /** From the last response; the leader sees it later. */
    private TieredLog tiered;

    private boolean retentionDue;

    /** The start offset that total retention calls for. Never decreases. */
    private long trimOffset;

    /** In the store, and possibly in the manifest. The commit is repeated until its outcome is known. */
    private @Nullable RemoteObject uncommitted;

    ManifestUpdater(RemoteLogManager manager, TieredLeader leader, Runnable onStep) {
        this.manager = manager;
        this.leader = leader;
        this.onStep = onStep;
        this.tiered = new TieredLog(leader.manifestId(), null);
    }

    TieredLog tiered() {
        return tiered;
    }

    boolean isOpen() {
        return state == State.IDLE || state == State.REQUESTING;
    }

    /** The offsets below this are deleted, or about to be. */
    long targetStart() {
        return Math.max(tiered.manifest().getStartOffset(), Math.max(trimOffset, leader.requestedStart()));
    }

    void requestRetention() {
        retentionDue = true;
    }

    void requestCommit(RemoteObject object) {
        Invariant.check(uncommitted == null, "%s has uploaded a second object before a commit", leader.id());
        uncommitted = object;
    }

    /**
     * Sends the next request, unless one is in flight.
     *
     * @return whether the manifest is open and has every change, so that an upload may start at its end
     */
    boolean advance(@Nullable CommittedLog log) {
        if (state == State.OPENING || state == State.REQUESTING) {
            return false;
        }
        boolean findExpired = log != null && retentionDue && checkRetention(log, List.of());
        // Commits and lookups take turns while they fail: a full manifest must expire, and a lost page stop no upload.
        boolean lookupsTurn = findExpired && backoff.failures() % 2 == 1;
        long start = targetStart();
        RemoteObject object = uncommitted;
        ManifestId id = leader.manifestId();
        if (state == State.CLOSED) {
            request(() -> manager.manifests.open(id, leader.leaderEpoch()), this::onOpened);
        } else if (start > tiered.manifest().getStartOffset()) {
            TrimManifest trim = TrimManifest.newBuilder().setStartOffset(start).build();
            request(() -> manager.manifests.trim(id, leader.leaderEpoch(), trim), this::onTrimmed);
        } else if (object != null && !lookupsTurn) {
            request(() -> manager.manifests.commit(id, leader.leaderEpoch(), object), this::onCommitted);
        } else {
            retentionDue = false;
            if (findExpired) {
                request(() -> manager.find(leader, start, OBJECTS_PER_TRIM), this::onFound);
            }
            return object == null;
        }
        return false;
    }

    private <T> void request(Supplier<CompletableFuture<T>> call, Consumer<T> onResponse) {
        state = state == State.CLOSED ? State.OPENING : State.REQUESTING;
        manager.requests.acquire(() -> {
            if (leader.isEnded()) {
                manager.requests.release();
                return;
            }
            manager.whenDone(
                    call.get(),
                    response -> {
                        manager.requests.releaseAfterSuccess();
                        state = State.IDLE;
                        backoff.reset();
                        onResponse.accept(response);
                        onStep.run();
                    },
                    this::onRequestFailed);
        });
    }

    private void onRequestFailed(Throwable cause) {
        if (cause instanceof FlotillaException refusal && refusal.error().code() == ErrorCode.OFFSET_OUT_OF_RANGE) {
            uncommitted = null; // the sweep deletes it
            state = State.OPENING;
        }
        if (backoff.failures() >= FAILURES_REPORTED_FROM) {
            manager.onFailure("update the manifest", leader, cause);
        }
        manager.requests.releaseAfterFailure(() -> {});
        manager.ports.loop().after(backoff.nextNanos(), () -> {
            state = state == State.OPENING ? State.CLOSED : State.IDLE;
            onStep.run();
        });
    }

    private void onOpened(ManifestSummary summary) {
        update(summary, summary.getEpochsList());
    }

    private void onTrimmed(ManifestSummary summary) {
        LOG.info("Deleted the offsets below {} of tiered partition {}", summary.getStartOffset(), leader.id());
        update(summary, tiered.manifest().getEpochsList());
    }

    private void onCommitted(ManifestSummary summary) {
        update(summary, tiered.manifest().getEpochsList());
        uncommitted = null;
    }

    private void onFound(List<RemoteObject> leading) {
        CommittedLog log = leader.committed();
        if (log != null) {
            checkRetention(log, leading);
        }
    }

    private void update(ManifestSummary summary, List<EpochStart> knownEpochs) {
        tiered = new TieredLog(
                leader.manifestId(),
                summary.toBuilder()
                        .clearEpochs()
                        .addAllEpochs(epochsOf(summary, knownEpochs))
                        .build(),
                manager.reader);
        leader.onManifest(tiered);
    }

    /** Any response may be the first to include the last commit. */
    private List<EpochStart> epochsOf(ManifestSummary summary, List<EpochStart> known) {
        List<EpochStart> candidates = new ArrayList<>(known);
        if (uncommitted != null) {
            candidates.addAll(uncommitted.getEpochsList());
        }
        List<EpochStart> epochs = new ArrayList<>();
        int last = -1;
        for (EpochStart start : candidates) {
            long offset = Math.max(start.getStartOffset(), summary.getStartOffset());
            if (start.getEpoch() > last && offset < summary.getEndOffset()) {
                if (offset == summary.getStartOffset()) {
                    epochs.clear();
                }
                epochs.add(start.toBuilder().setStartOffset(offset).build());
                last = start.getEpoch();
            }
        }
        return epochs;
    }

    /**
     * Turns total retention into an offset, which stays correct however late the trim arrives.
     *
     * @return whether the first object may be deleted
     */
    private boolean checkRetention(CommittedLog log, List<RemoteObject> leading) {
        if (leader.log().followsSource()) {
            return false;
        }
        long end = Math.min(
                log.highWatermark(), leader.log().shareRetention().finished().firstUnfinished());
        TieredRetention retention = leader.retention(log.view(), tiered);
        long start = retention.totalStart(leading, end);
        if (start > retention.logStart()) {
            Invariant.check(
                    start <= end,
                    "retention would delete %s up to offset %d, but offset %d is uncommitted or unfinished",
                    leader.id(),
                    start,
                    end);
            trimOffset = Math.max(trimOffset, start);
        }
        return retention.mayDeleteObjects(end);
    }
}
