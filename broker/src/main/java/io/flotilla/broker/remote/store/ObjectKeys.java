package io.flotilla.broker.remote.store;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys of one generation of a cluster.
 *
 * @param generation the number of recoveries and restores before it began, a hyphen, and a random part
 */
public record ObjectKeys(String clusterId, String generation) {
    private static final Pattern TIERED =
            Pattern.compile("([0-9a-f-]{36})/(\\d+)/(\\d{20})-(\\d+)-([0-9a-f]{16})\\.remote");

    /** @param object has only the fields that are parts of the key */
    public record Tiered(String key, PartitionId partition, RemoteObject object) {}

    /** The generation whose folder has this key. */
    static Optional<ObjectKeys> containing(String key) {
        String[] parts = key.split("/", 3);
        return parts.length < 3 ? Optional.empty() : Optional.of(new ObjectKeys(parts[0], parts[1]));
    }

    public String folder() {
        return clusterId + "/" + generation + "/";
    }

    /** Written before the generation is in the metadata. A broker that cannot read it has another store. */
    public String marker() {
        return folder() + "generation";
    }

    /** Rewritten while the generation's cluster runs. */
    public String heartbeat() {
        return folder() + "heartbeat";
    }

    /** The folder of the {@link StoreAgreement}. It sorts first, so a copy reaches it before the data. */
    public String agreement() {
        return folder() + "agreement/";
    }

    /** The folder of tiered records. */
    public String logs() {
        return folder() + "logs/";
    }

    /** The folder of the objects that checkpoints name. */
    public String backup() {
        return folder() + "backup/";
    }

    public String checkpoints() {
        return folder() + "checkpoints/";
    }

    /** The key of a tiered object, in the generation that wrote it. */
    public static String of(String clusterId, PartitionId partition, RemoteObject object) {
        return new ObjectKeys(clusterId, object.getGeneration()).logs()
                + String.format(
                        Locale.ROOT,
                        "%s/%d/%020d-%d-%016x.remote",
                        partition.topic(),
                        partition.partition(),
                        object.getBaseOffset(),
                        object.getLeaderEpoch(),
                        object.getNonce());
    }

    /** The inverse of {@link #of}, for a key in {@link #logs}; empty if no broker wrote it. */
    public Optional<Tiered> parse(String key) {
        Matcher parts = TIERED.matcher(key.substring(logs().length()));
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            var topic = new TopicId(UUID.fromString(parts.group(1)));
            RemoteObject object = RemoteObject.newBuilder()
                    .setGeneration(generation)
                    .setBaseOffset(Long.parseLong(parts.group(3)))
                    .setLeaderEpoch(Integer.parseInt(parts.group(4)))
                    .setNonce(Long.parseUnsignedLong(parts.group(5), 16))
                    .build();
            return Optional.of(new Tiered(key, new PartitionId(topic, Integer.parseInt(parts.group(2))), object));
        } catch (IllegalArgumentException outOfRange) {
            return Optional.empty();
        }
    }
}
