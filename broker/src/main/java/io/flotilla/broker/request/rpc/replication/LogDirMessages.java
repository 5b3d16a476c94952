package io.flotilla.broker.request.rpc.replication;

import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.replica.LogDirState;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.LogDir;
import io.flotilla.proto.v1.LogDirReplica;
import io.flotilla.proto.v1.LogDirScrub;
import io.flotilla.proto.v1.LogDirScrubPass;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/** Converts the state of log directories to protobuf messages. */
final class LogDirMessages {
    private LogDirMessages() {}

    /** @param topics the topics to include; empty means all */
    static LogDir of(LogDirState state, MetadataImage image, Collection<String> topics) {
        Set<String> wanted = new TreeSet<>(topics);
        LogDir.Builder dir = LogDir.newBuilder()
                .setPath(state.path())
                .setId(ByteString.copyFrom(state.id().bytes()))
                .setFailure(state.failure())
                .setLogBytes(state.logBytes())
                .setFreeBytes(state.freeBytes())
                .setScrub(scrub(state.scrub(), state.corruptLogs()));
        for (LogDirState.Log log : state.logs()) {
            String topic = image.topics()
                    .withId(log.id().topic())
                    .map(TopicImage::name)
                    .orElse("");
            if (wanted.isEmpty() || wanted.contains(topic)) {
                dir.addReplicas(LogDirReplica.newBuilder()
                        .setTopic(topic)
                        .setTopicId(Ids.bytes(log.id().topic()))
                        .setPartition(log.id().partition())
                        .setSizeBytes(log.sizeBytes())
                        .setLogStartOffset(log.offsets().logStart())
                        .setLogEndOffset(log.logEnd())
                        .setDurableEndOffset(log.offsets().recoveryPoint())
                        .setDamage(log.corruption())
                        .setIsFuture(log.isFuture())
                        .setOffsetLag(Math.max(0, log.offsetLag())));
            }
        }
        return dir.build();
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
