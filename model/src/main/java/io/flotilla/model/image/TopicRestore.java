package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;

/**
 * Where a restored topic comes from. It stays until the topic is deleted, so that a repeated restore is recognized.
 *
 * @param checkpoint its id
 * @param sourceId the topic's id in that checkpoint
 */
public record TopicRestore(String checkpoint, TopicId sourceId, boolean complete) {
    /** Of a checkpoint's id. Log replay depends on it. */
    public static final int CHECKPOINT_LENGTH_MAX = 200;

    public TopicRestore completed() {
        return new TopicRestore(checkpoint, sourceId, true);
    }
}
