package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;
import java.util.Optional;
import java.util.OptionalLong;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Ties a topic to the {@link Mirror} that created it, until that is deleted.
 *
 * @param sourceId the topic's id in the source, if the source has topic ids
 * @param stopped why each stopped partition was stopped
 * @param promotedEndOffsetSum present once the topic is promoted: the sum of the source's end offsets then, or -1 if it
 *     was forced
 */
public record TopicMirror(
        String mirror,
        Optional<TopicId> sourceId,
        PSortedMap<Integer, String> stopped,
        OptionalLong promotedEndOffsetSum) {
    public boolean promoted() {
        return promotedEndOffsetSum.isPresent();
    }

    public TopicMirror withStopped(PSortedMap<Integer, String> newStopped) {
        return new TopicMirror(mirror, sourceId, newStopped, promotedEndOffsetSum);
    }

    public TopicMirror promotedAt(long endOffsetSum) {
        return new TopicMirror(mirror, sourceId, TreePMap.empty(), OptionalLong.of(endOffsetSum));
    }
}
