package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;

/** The work of one tiered partition's leader. Its parts call {@link #advance} after each step. Remote loop only. */
final class PartitionTask {
    final TieredLeader leader;
    final ManifestUpdater manifest;
    final DamagedObjects damaged;
    final ScrubPass localScrub;
    final ScrubPass historyScrub;

    private final ObjectUploader uploader;
    private final DeletionCheck deletionCheck;
    private final UnfinishedBytes unfinishedBytes;

    PartitionTask(RemoteLogManager manager, TieredLeader leader) {
        this.leader = leader;
        this.manifest = new ManifestUpdater(manager, leader, this::advance);
        this.uploader = new ObjectUploader(manager, leader, manifest, this::advance);
        this.damaged = new DamagedObjects(manager, leader, manifest, this::advance);
        this.deletionCheck = new DeletionCheck(manager, leader, manifest, damaged, this::advance);
        this.unfinishedBytes = new UnfinishedBytes(manager, leader, manifest);
        long scrubIntervalMs = manager.ports.settings().scrub().intervalMs();
        this.localScrub = new ScrubPass(scrubIntervalMs, true);
        this.historyScrub = new ScrubPass(scrubIntervalMs, false);
    }

    void onChange() {
        manifest.requestRetention();
        advance();
    }

    void onDefect(ObjectVerifier verifier, ObjectVerifier.Defect defect) {
        damaged.add(verifier, defect);
        advance();
    }

    RemoteLogManager.TopicStats onInterval() {
        CommittedLog log = leader.committed();
        if (log != null) {
            uploader.onInterval(log);
        }
        onChange();
        return new RemoteLogManager.TopicStats(
                manifest.tiered().manifest().getSizeBytes(),
                log == null ? 0 : uploader.lagBytes(log),
                Math.max(uploader.lagNanos(), deletionCheck.lagNanos()),
                damaged.countIn(0, Long.MAX_VALUE));
    }

    private void advance() {
        if (leader.isEnded()) {
            return;
        }
        CommittedLog log = leader.committed();
        boolean upToDate = manifest.advance(log);
        if (log == null) {
            return;
        }
        if (upToDate) {
            uploader.advance(log);
        }
        damaged.advance();
        deletionCheck.advance(log);
        unfinishedBytes.advance();
    }
}
