package io.flotilla.server.retention;

import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TrashRules;
import io.flotilla.proto.v1.ListTrashResponse;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;

/**
 * What the trash would keep of a topic that is deleted now. One replica is enough for a partition, and the partition
 * that fares worst counts.
 *
 * @param retentionMs 0 if the trash is off
 * @param tiered the trash keeps only the local segments of such a topic
 */
public record DeletionPreview(long retentionMs, Room room, boolean tiered) {
    /** Whether the disks are empty enough for the trash; from the worst to the best. */
    public enum Room {
        LACKING,
        UNKNOWN,
        ENOUGH
    }

    /**
     * Blocks while it asks the brokers.
     *
     * @param trash empty if the caller may not describe the cluster
     */
    public static DeletionPreview of(MetadataImage image, TopicImage topic, Optional<TrashAdmin> trash) {
        boolean covered = image.featureLevel() >= FeatureRange.TRASH && TrashRules.covers(topic);
        IntToLongFunction retentionOn =
                broker -> covered ? TrashRules.retentionMs(image, broker, topic.id(), topic.configs()) : 0;
        Map<Integer, Room> rooms = new HashMap<>();
        long retentionMs = Long.MAX_VALUE;
        Room room = Room.ENOUGH;
        for (var partition : topic.partitions()) {
            List<Integer> keepers = partition.replicaIds().stream()
                    .filter(broker -> retentionOn.applyAsLong(broker) > 0)
                    .toList();
            retentionMs = Math.min(
                    retentionMs,
                    keepers.stream().mapToLong(retentionOn::applyAsLong).max().orElse(0));
            Room best = keepers.stream()
                    .map(broker -> rooms.computeIfAbsent(
                            broker, id -> trash.map(admin -> roomOn(admin, id)).orElse(Room.UNKNOWN)))
                    .max(Comparator.naturalOrder())
                    .orElse(Room.UNKNOWN);
            room = best.compareTo(room) < 0 ? best : room;
        }
        return new DeletionPreview(
                retentionMs, room, Boolean.parseBoolean(TopicConfigKey.REMOTE_STORAGE_ENABLE.valueIn(topic.configs())));
    }

    /** The response does not say which directory has the topic, so all of them must agree. */
    private static Room roomOn(TrashAdmin trash, int broker) {
        try {
            ListTrashResponse response = trash.rooms(broker);
            long spare = response.getRoomsList().stream()
                    .filter(room -> room.getSpareBytes() > 0)
                    .count();
            if (response.hasError() || (spare > 0 && spare < response.getRoomsCount())) {
                return Room.UNKNOWN;
            }
            return spare > 0 ? Room.ENOUGH : Room.LACKING;
        } catch (FlotillaException unavailable) {
            return Room.UNKNOWN;
        }
    }
}
