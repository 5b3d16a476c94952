package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Invariant;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.internal.v1.KvSnapshotChunk;
import io.flotilla.proto.internal.v1.LockGrant;
import io.flotilla.proto.internal.v1.StoredLease;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of the key-value store: its revision, keys, leases and recent history. Only the records of the
 * store's log change it, so a new leader rebuilds it by replaying them.
 *
 * <p>A record is either a change, which raises the revision, or a chunk of a snapshot. The replay of a trimmed log
 * lacks some keys until it has passed the first and the last chunk of a snapshot; see {@link #isComplete}.
 */
final class KvState {
    final Keys keys;
    final Leases leases;
    final KvHistory history;

    private long revision;
    private boolean started;

    /** Since when all keys are known; the replay of a trimmed log lacks some until its first snapshot is complete. */
    private long completeSince = Long.MAX_VALUE;

    private boolean snapshotStarted;

    KvState(KvSettings settings) {
        this.keys = new Keys(settings.bytesMax());
        this.leases = new Leases(settings.leasesMax());
        this.history = new KvHistory(settings.historyBytesMax());
    }

    long revision() {
        return revision;
    }

    /** The oldest revision that a listing can show. */
    long oldestListable() {
        return Math.max(history.start(), Math.min(completeSince, revision));
    }

    void apply(KvChange change) {
        startAt(change.getPreviousRevision());
        revision = change.getRevision();
        List<Optional<KeyValue>> replaced = new ArrayList<>(change.getEventsCount());
        change.getEventsList()
                .forEach(event -> replaced.add(Optional.ofNullable(keys.apply(event, change.getOwner()))));
        change.getGrantsList().forEach(grant -> keys.grants.put(grant.getKey(), grant));
        if (change.hasGranted()) {
            leases.add(change.getGranted());
        }
        leases.remove(change.getEndedLease());
        history.add(change, replaced);
    }

    /** Applies a change that this leader has decided. Stops the process if it breaks a promise of the store. */
    void applyNew(KvChange change) {
        Invariant.check(
                change.getPreviousRevision() == revision && change.getRevision() > revision,
                "revision %d follows %d, but the store is at %d",
                change.getRevision(),
                change.getPreviousRevision(),
                revision);
        for (KeyEvent event : change.getEventsList()) {
            if (event.getEntry().getLock() && !event.getDeleted()) {
                long holder = keys.holder(Keys.lockName(event.getEntry().getKey()));
                long token = event.getEntry().getCreateRevision();
                Invariant.check(token >= holder, "token %d would take the lock that token %d holds", token, holder);
            }
        }
        apply(change);
        long ended = change.getEndedLease();
        Invariant.check(keys.ofLease(ended).isEmpty(), "lease %d has ended, but still has keys or locks", ended);
    }

    void apply(KvSnapshotChunk chunk) {
        startAt(chunk.getRevision());
        for (int i = 0; i < chunk.getEntriesCount(); i++) {
            keys.apply(
                    KeyEvent.newBuilder().setEntry(chunk.getEntries(i)).build(),
                    i < chunk.getOwnersCount() ? chunk.getOwners(i) : QuotaUsage.NO_OWNER);
        }
        chunk.getGrantsList().forEach(grant -> keys.grants.put(grant.getKey(), grant));
        chunk.getLeasesList().forEach(leases::add);
        snapshotStarted |= chunk.getFirst();
        if (chunk.getLast() && snapshotStarted) {
            completeSince = Math.min(completeSince, revision);
        }
    }

    private void startAt(long first) {
        if (!started) {
            started = true;
            revision = first;
            history.startAt(first);
            completeSince = first == 0 ? 0 : Long.MAX_VALUE;
        }
    }

    /** Whether the replayed records make up the whole store. */
    boolean isComplete() {
        return !started || completeSince != Long.MAX_VALUE;
    }

    /** Throws a FlotillaException unless the revision is between the oldest and the current one. */
    void requireRevision(long wanted, long oldest) {
        if (wanted < oldest) {
            throw KvLimits.error(
                    ErrorCode.REVISION_COMPACTED,
                    "revision " + wanted + " is too old: the history, which kv.history.max.bytes limits, starts at "
                            + oldest + "; start again from the current keys");
        } else if (wanted > revision) {
            throw KvLimits.invalid("revision " + wanted + " is ahead of the store's, " + revision
                    + "; use a revision that this cluster has returned");
        } else if (history.isSkipped(wanted)) {
            throw KvLimits.invalid(
                    "the store never had revision " + wanted + "; use a revision that this cluster has returned");
        }
    }

    ListResponse list(ListRequest request, Predicate<String> mayRead) {
        long at = request.getRevision() == 0 ? revision : request.getRevision();
        requireRevision(at, oldestListable());
        var range = new KeyRange(request.getPrefix(), true);
        NavigableMap<String, Optional<KeyValue>> changed = history.entriesAt(at, range);
        NavigableMap<String, KeyValue> current = request.getLocksOnly() ? keys.lockEntries : keys.byName;
        int limit = request.getLimit() == 0 ? KvLimits.PAGE_ENTRIES_MAX : request.getLimit();
        ListResponse.Builder page = ListResponse.newBuilder().setRevision(at);
        int bytes = 0;
        String key = request.getStartAfter().compareTo(range.key()) < 0
                ? first(current.ceilingKey(range.key()), changed.ceilingKey(range.key()))
                : first(current.higherKey(request.getStartAfter()), changed.higherKey(request.getStartAfter()));
        for (; key != null && range.contains(key); key = first(current.higherKey(key), changed.higherKey(key))) {
            KeyValue entry = changed.getOrDefault(key, Optional.ofNullable(current.get(key)))
                    .orElse(null);
            if (entry != null && (entry.getLock() || !request.getLocksOnly()) && mayRead.test(key)) {
                if (page.getEntriesCount() == limit || bytes >= KvLimits.PAGE_BYTES) {
                    return page.setMore(true).build();
                }
                KeyValue shown =
                        request.getKeysOnly() ? entry.toBuilder().clearValue().build() : entry;
                page.addEntries(shown);
                bytes += shown.getSerializedSize();
                if (request.getHolders() && entry.getLock() && keys.holds(key)) {
                    LockHolder holder = holder(entry);
                    page.addHolders(holder);
                    bytes += holder.getSerializedSize();
                }
            }
        }
        return page.build();
    }

    private LockHolder holder(KeyValue place) {
        StoredLease lease = leases.byId.getOrDefault(place.getLease(), StoredLease.getDefaultInstance());
        return LockHolder.newBuilder()
                .setKey(place.getKey())
                .setPrincipal(lease.getPrincipal())
                .setHost(lease.getHost())
                .setClientId(lease.getClientId())
                .setAcquiredTimeMs(keys.grants
                        .getOrDefault(place.getKey(), LockGrant.getDefaultInstance())
                        .getTimeMs())
                .build();
    }

    private static @Nullable String first(@Nullable String a, @Nullable String b) {
        return a == null || (b != null && b.compareTo(a) < 0) ? b : a;
    }
}
