package io.flotilla.sim.remote;

import com.google.protobuf.TextFormat;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.invariant.Predicate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Committed objects are contiguous, do not overlap, and hold the committed batches below the last stable offset. A
 * leader's log continues them, even after an unclean election.
 */
final class ObjectsMatchLog implements Predicate {
    private final RemoteChecker checker;
    private final Map<Manifests.Manifest, StoredBatch> lastBatches = new LinkedHashMap<>();

    ObjectsMatchLog(RemoteChecker checker) {
        this.checker = checker;
    }

    void onCommit(Manifests.Manifest manifest, RemoteObject object) {
        String key = manifest.key(object);
        check(
                object.getBaseOffset() == manifest.end(),
                "%s is committed to a manifest that ends at %d",
                key,
                manifest.end());
        StoredLog log = checker.read(key, 0, object.getSizeBytes());
        check(
                log.at(object.getBaseOffset()).isPresent()
                        && log.end() == object.getNextOffset()
                        && log.bytesIn(0) == object.getSizeBytes()
                        && (manifest.objects.isEmpty() || log.logStart() == object.getBaseOffset()),
                "%s holds [%d, %d), and should end at %d",
                key,
                log.logStart(),
                log.end(),
                object.getNextOffset());
        lastBatches.put(manifest, log.get(log.size() - 1));
        if (checker.isLossless(manifest.partition)) {
            PartitionHistory history = checker.cluster.histories().of(manifest.partition);
            for (StoredBatch batch : log.batches()) {
                check(
                        RemoteChecker.mayBeCommitted(history, batch),
                        "%s holds %s, but %s is committed",
                        key,
                        batch,
                        history.committedAt(batch.baseOffset()));
                check(
                        !history.isOpen(batch.baseOffset()) || history.isBehind() || !history.isComplete(),
                        "%s holds %s, whose transaction is open",
                        key,
                        batch);
            }
        }
    }

    /** A range changes only where the manifest lists its objects, and its totals are theirs. */
    void onRange(Manifests manifests, Manifests.Manifest manifest, PageRange range) {
        List<RemoteObject> paged = manifests.objects(manifest, range).toList();
        List<RemoteObject> committed = manifests
                .objects(manifest)
                .filter(object -> object.getNextOffset() > range.getBaseOffset()
                        && object.getBaseOffset() < range.getNextOffset())
                .toList();
        check(
                paged.stream()
                                .filter(object -> object.getNextOffset() > manifest.start)
                                .toList()
                                .equals(committed)
                        && paged.size() == range.getObjects()
                        && paged.stream().mapToLong(RemoteObject::getSizeBytes).sum() == range.getSizeBytes(),
                "%s has %s for the range %s, but the manifest has committed %s",
                manifest.key(range),
                paged.stream().map(manifest::key).toList(),
                TextFormat.printer().emittingSingleLine(true).printToString(range),
                committed.stream().map(manifest::key).toList());
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        lastBatches.forEach((manifest, last) -> {
            if (manifest.isLive(cluster.controller().image()) && last.nextOffset() > manifest.start) {
                cluster.replicas(manifest.partition).stream()
                        .filter(ReplicaView::leadsByController)
                        .forEach(leader -> verify(leader, last));
            }
        });
    }

    private void verify(ReplicaView leader, StoredBatch last) {
        PartitionLog log = leader.log().orElseThrow();
        StoredBatch local = last.nextOffset() > log.logStart()
                ? leader.stored().at(last.nextOffset() - 1).orElse(last)
                : last;
        check(
                log.corruption() != null || (log.logEnd() >= last.nextOffset() && local.hash() == last.hash()),
                "the uploaded records end with %s, but the leader %s has %s and ends at %d",
                last,
                leader,
                local,
                log.logEnd());
    }
}
