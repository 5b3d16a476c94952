package io.flotilla.broker.request.rpc.replication;

import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.replication.replica.LogDirState;
import io.flotilla.broker.request.api.data.PartitionResolver;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.LogDir;
import io.flotilla.proto.v1.LogDirReplica;
import io.flotilla.proto.v1.LogDirScrub;
import io.flotilla.proto.v1.LogDirScrubPass;
import io.flotilla.proto.v1.RemoteLog;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Converts the state of log directories to protobuf messages. */
final class LogDirMessages {
    private LogDirMessages() {}

    /** @param topics the topics to include; empty means all */
    static LogDir of(LogDirState state, MetadataImage image, Collection<String> topics, PartitionResolver partitions) {
        Set<String> wanted = new TreeSet<>(topics);
        LogDir.Builder dir = LogDir.newBuilder()
                .setPath(state.path())
                .setId(ByteString.copyFrom(state.id().bytes()))
                .setFailure(state.failure())
                .setLogBytes(state.logBytes())
                .setFreeBytes(state.freeBytes())
                .setTotalBytes(state.totalBytes())
                .setScrub(scrub(state.scrub(), state.corruptLogs()));
        for (LogDirState.Log log : state.logs()) {
            Optional<TopicImage> known = image.topics().withId(log.id().topic());
            String topic = known.map(TopicImage::name).orElse("");
            if (wanted.isEmpty() || wanted.contains(topic)) {
                LogDirReplica.Builder replica = dir.addReplicasBuilder()
                        .setTopic(topic)
                        .setTopicId(Ids.bytes(log.id().topic()))
                        .setPartition(log.id().partition())
                        .setSizeBytes(log.sizeBytes())
                        .setLogStartOffset(log.offsets().logStart())
                        .setLogEndOffset(log.logEnd())
                        .setDurableEndOffset(log.offsets().recoveryPoint())
                        .setDamage(log.corruption())
                        .setIsFuture(log.isFuture())
                        .setOffsetLag(Math.max(0, log.offsetLag()));
                if (!log.isFuture()
                        && known.isPresent()
                        && known.get().tiering().isEnabled()) {
                    remote(partitions, log).ifPresent(replica::setRemote);
                }
            }
        }
        return dir.build();
    }

    private static Optional<RemoteLog> remote(PartitionResolver partitions, LogDirState.Log log) {
        try {
            TieredLog tiered = partitions.find(log.id()).publisher().tiered();
            long start = tiered.logStart(log.offsets().logStart());
            return Optional.ofNullable(tiered.summary())
                    .map(summary -> RemoteLog.newBuilder()
                            .setStartOffset(start)
                            .setEndOffset(Math.max(start, summary.getEndOffset()))
                            .setSizeBytes(summary.getSizeBytes())
                            .build());
        } catch (FlotillaException notRunning) {
            return Optional.empty();
        }
    }

    private static LogDirScrub scrub(ScrubReport report, long damagedLogs) {
        LogDirScrub.Builder scrub = LogDirScrub.newBuilder()
                .setLastEndMs(report.lastEndMs())
                .setDamagedLogs(damagedLogs)
                .setDifferentLogs(report.total().different());
        if (report.lastEndMs() > 0) {
            scrub.setLast(pass(report.last()));
        }
        if (report.isReading()) {
            scrub.setPresent(pass(report.present()));
        }
        return scrub.build();
    }

    private static LogDirScrubPass pass(ScrubReport.Pass pass) {
        return LogDirScrubPass.newBuilder()
                .setLogs(pass.logs())
                .setBytes(pass.bytes())
                .setComparedBytes(pass.bytesCompared())
                .setDamagedLogs(pass.damaged())
                .setDifferentLogs(pass.different())
                .build();
    }
}
