package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;
import java.util.List;

/**
 * Where a restored topic comes from. It stays until the topic is deleted, so that a repeated restore is recognized.
 *
 * @param checkpoint its id
 * @param sourceId the topic's id in that checkpoint
 * @param startOffsets the log start offset of each partition when the restore was completed; empty if unknown
 */
public record TopicRestore(String checkpoint, TopicId sourceId, boolean complete, List<Long> startOffsets) {
    /** Of a checkpoint's id. Log replay depends on it. */
    public static final int CHECKPOINT_LENGTH_MAX = 200;

    public TopicRestore {
        startOffsets = List.copyOf(startOffsets);
    }

    public static TopicRestore begun(String checkpoint, TopicId sourceId) {
        return new TopicRestore(checkpoint, sourceId, false, List.of());
    }

    public TopicRestore completed(List<Long> starts) {
        return new TopicRestore(checkpoint, sourceId, true, starts);
    }
}
