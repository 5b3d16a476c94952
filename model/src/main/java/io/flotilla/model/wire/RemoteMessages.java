package io.flotilla.model.wire;

import io.flotilla.model.delta.MetadataRecord.RemoteGenerationsSet;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.delta.MetadataRecord.TopicTieringSet;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.RemoteGenerationsRecord;
import io.flotilla.proto.internal.v1.TopicRestoreRecord;
import io.flotilla.proto.internal.v1.TopicTieringRecord;
import org.pcollections.TreePMap;

/** Converts the metadata of remote storage to and from protobuf messages. */
public final class RemoteMessages {
    private RemoteMessages() {}

    public static RemoteGenerationsRecord toMessage(RemoteGenerations generations) {
        return RemoteGenerationsRecord.newBuilder()
                .setCurrent(generations.current())
                .addAllInherited(generations.inherited())
                .addAllAdopted(generations.adopted())
                .build();
    }

    static TopicTieringRecord toMessage(TopicTieringSet set) {
        return TopicTieringRecord.newBuilder()
                .setTopicId(Ids.bytes(set.topic()))
                .setTieredRevision(set.change().revision())
                .putAllUncleanEpochs(set.change().uncleanEpochs())
                .build();
    }

    static RemoteGenerationsSet generations(RemoteGenerationsRecord message) {
        return new RemoteGenerationsSet(
                new RemoteGenerations(message.getCurrent(), message.getInheritedList(), message.getAdoptedList()));
    }

    static TopicTieringSet tiering(TopicTieringRecord message) {
        return new TopicTieringSet(
                Ids.topic(message.getTopicId()),
                new TopicTiering(message.getTieredRevision(), TreePMap.from(message.getUncleanEpochsMap())));
    }

    static TopicRestoreRecord toMessage(TopicRestoreSet set) {
        return TopicRestoreRecord.newBuilder()
                .setTopicId(Ids.bytes(set.topic()))
                .setCheckpoint(set.state().checkpoint())
                .setSourceTopicId(Ids.bytes(set.state().sourceId()))
                .setComplete(set.state().complete())
                .addAllStartOffsets(set.state().startOffsets())
                .build();
    }

    static TopicRestoreSet topicRestore(TopicRestoreRecord message) {
        return new TopicRestoreSet(
                Ids.topic(message.getTopicId()),
                new TopicRestore(
                        message.getCheckpoint(),
                        Ids.topic(message.getSourceTopicId()),
                        message.getComplete(),
                        message.getStartOffsetsList()));
    }
}
