package io.flotilla.model.wire;

import io.flotilla.model.delta.MetadataRecord.MirrorSet;
import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.proto.internal.v1.MirrorRecord;
import io.flotilla.proto.internal.v1.TopicMirrorRecord;
import io.flotilla.proto.v1.MirrorSettings;
import java.util.Optional;
import java.util.OptionalLong;
import org.pcollections.TreePMap;

/** Converts mirrors to and from protobuf messages. */
public final class MirrorMessages {
    private MirrorMessages() {}

    /** Sets every field, except an empty registry, which older feature levels do not store. */
    public static MirrorSettings toMessage(Mirror.Settings settings) {
        var message = MirrorSettings.newBuilder()
                .setSourceBootstrapServers(settings.sourceBootstrapServers())
                .setTopics(settings.topics())
                .setExcludeTopics(settings.excludeTopics())
                .setGroups(settings.groups())
                .setCopyAcls(settings.copyAcls())
                .setThrottleBytesPerSecond(settings.throttleBytesPerSecond())
                .setPaused(settings.paused());
        return (settings.sourceRegistry().isEmpty() ? message : message.setSourceRegistry(settings.sourceRegistry()))
                .build();
    }

    static MirrorRecord toMessage(MirrorSet set) {
        MirrorRecord.Builder message = MirrorRecord.newBuilder().setName(set.name());
        set.mirror()
                .ifPresent(mirror -> message.setSettings(toMessage(mirror.settings()))
                        .setSourceClusterId(mirror.sourceClusterId())
                        .setPromoted(mirror.promoted()));
        return message.build();
    }

    static TopicMirrorRecord toMessage(TopicMirrorSet set) {
        TopicMirrorRecord.Builder message = TopicMirrorRecord.newBuilder().setTopicId(Ids.bytes(set.topic()));
        set.state().ifPresent(state -> {
            message.setMirror(state.mirror())
                    .putAllStopped(state.stopped())
                    .addAllPromotedEndOffsets(state.promotedEndOffsets())
                    .addAllLastMirroredEpochs(state.lastMirroredEpochs())
                    .setMayLackTombstones(state.mayLackTombstones())
                    .setCreatedMs(state.createdMs());
            state.sourceId().ifPresent(id -> message.setSourceTopicId(Ids.bytes(id)));
            state.promotedEndOffsetSum().ifPresent(message::setPromotedEndOffsetSum);
        });
        return message.build();
    }

    /** Returns {@code base} with the fields that are set in {@code changes}. */
    public static Mirror.Settings settings(Mirror.Settings base, MirrorSettings changes) {
        MirrorSettings merged = toMessage(base).toBuilder().mergeFrom(changes).build();
        return new Mirror.Settings(
                merged.getSourceBootstrapServers(),
                merged.getTopics(),
                merged.getExcludeTopics(),
                merged.getGroups(),
                merged.getCopyAcls(),
                merged.getThrottleBytesPerSecond(),
                merged.getPaused(),
                merged.getSourceRegistry());
    }

    static MirrorSet mirror(MirrorRecord message) {
        Mirror mirror = new Mirror(
                message.getName(),
                message.getSourceClusterId(),
                settings(Mirror.Settings.DEFAULT, message.getSettings()),
                message.getPromoted());
        return new MirrorSet(message.getName(), message.hasSettings() ? Optional.of(mirror) : Optional.empty());
    }

    static TopicMirrorSet topicMirror(TopicMirrorRecord message) {
        TopicMirror state = new TopicMirror(
                message.getMirror(),
                message.getSourceTopicId().isEmpty()
                        ? Optional.empty()
                        : Optional.of(Ids.topic(message.getSourceTopicId())),
                TreePMap.from(message.getStoppedMap()),
                message.hasPromotedEndOffsetSum()
                        ? OptionalLong.of(message.getPromotedEndOffsetSum())
                        : OptionalLong.empty(),
                message.getPromotedEndOffsetsList(),
                message.getLastMirroredEpochsList(),
                message.getMayLackTombstones(),
                message.getCreatedMs());
        return new TopicMirrorSet(
                Ids.topic(message.getTopicId()), message.getMirror().isEmpty() ? Optional.empty() : Optional.of(state));
    }
}
