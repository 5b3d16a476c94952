package io.flotilla.model.image;

import io.flotilla.model.id.TopicId;
import java.util.List;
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
 * @param promotedEndOffsets for each partition at the promotion, an offset below which everything was copied, or -1;
 *     empty unless it was promoted at {@link FeatureRange#MIRROR_HISTORY}
 * @param lastMirroredEpochs for the same partitions, the last leader epoch that can hold copied records
 * @param mayLackTombstones the source may have removed tombstones before they were copied; never reset
 * @param createdMs when the mirror created the topic; 0 if that was below {@link FeatureRange#MIRROR_HISTORY}
 */
public record TopicMirror(
        String mirror,
        Optional<TopicId> sourceId,
        PSortedMap<Integer, String> stopped,
        OptionalLong promotedEndOffsetSum,
        List<Long> promotedEndOffsets,
        List<Integer> lastMirroredEpochs,
        boolean mayLackTombstones,
        long createdMs) {
    public TopicMirror {
        promotedEndOffsets = List.copyOf(promotedEndOffsets);
        lastMirroredEpochs = List.copyOf(lastMirroredEpochs);
    }

    public TopicMirror(
            String mirror,
            Optional<TopicId> sourceId,
            PSortedMap<Integer, String> stopped,
            OptionalLong promotedEndOffsetSum) {
        this(mirror, sourceId, stopped, promotedEndOffsetSum, List.of(), List.of(), false, 0);
    }

    public static TopicMirror created(String mirror, Optional<TopicId> sourceId, long createdMs) {
        return new TopicMirror(
                mirror, sourceId, TreePMap.empty(), OptionalLong.empty(), List.of(), List.of(), false, createdMs);
    }

    public boolean promoted() {
        return promotedEndOffsetSum.isPresent();
    }

    public TopicMirror withSourceId(Optional<TopicId> id) {
        return new TopicMirror(
                mirror,
                id,
                stopped,
                promotedEndOffsetSum,
                promotedEndOffsets,
                lastMirroredEpochs,
                mayLackTombstones,
                createdMs);
    }

    public TopicMirror withStopped(PSortedMap<Integer, String> newStopped) {
        return new TopicMirror(
                mirror,
                sourceId,
                newStopped,
                promotedEndOffsetSum,
                promotedEndOffsets,
                lastMirroredEpochs,
                mayLackTombstones,
                createdMs);
    }

    public TopicMirror lackingTombstones() {
        return new TopicMirror(
                mirror,
                sourceId,
                stopped,
                promotedEndOffsetSum,
                promotedEndOffsets,
                lastMirroredEpochs,
                true,
                createdMs);
    }

    public TopicMirror promotedAt(long endOffsetSum) {
        return promotedAt(endOffsetSum, List.of(), List.of());
    }

    public TopicMirror promotedAt(long endOffsetSum, List<Long> endOffsets, List<Integer> leaderEpochs) {
        return new TopicMirror(
                mirror,
                sourceId,
                TreePMap.empty(),
                OptionalLong.of(endOffsetSum),
                endOffsets,
                leaderEpochs,
                mayLackTombstones,
                createdMs);
    }
}
