package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;

/** The work of one tiered partition's leader. Its parts call {@link #advance} after each step. Remote loop only. */
final class PartitionTask {
    private final TieredLeader leader;
    private final ManifestUpdater manifest;
    private final ObjectUploader uploader;

    PartitionTask(RemoteLogManager manager, TieredLeader leader) {
        this.leader = leader;
        this.manifest = new ManifestUpdater(manager, leader, this::advance);
        this.uploader = new ObjectUploader(manager, leader, manifest, this::advance);
    }

    void onChange() {
        manifest.requestRetention();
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
                uploader.lagNanos());
    }

    private void advance() {
        if (leader.isEnded()) {
            return;
        }
        CommittedLog log = leader.committed();
        boolean upToDate = manifest.advance(log);
        if (upToDate && log != null) {
            uploader.advance(log);
        }
    }
}
