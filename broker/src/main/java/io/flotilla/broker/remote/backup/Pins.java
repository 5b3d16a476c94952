package io.flotilla.broker.remote.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.CheckpointPin;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The pins of one generation: objects that keep a checkpoint from expiring. Thread-safe; no method blocks.
 *
 * <p>A pin is first written empty, and confirmed if its checkpoint is then still listed. The cluster lists the pins
 * after it has published an expiry, and before it deletes anything. So at least one of the two sees the other's write.
 */
public record Pins(ObjectStore store, ObjectKeys keys) {
    /** Every sweep reads the indexes of each pinned checkpoint. */
    public static final int PINS_MAX = 100;

    private static final String OWNER = "[A-Za-z0-9][A-Za-z0-9._-]{0,199}";
    private static final Pattern KEY = Pattern.compile(".*/0(\\d{19})-(" + OWNER + ")");
    private static final Pattern RESTORE = Pattern.compile("restore-(\\d{1,9})");

    /** @param confirmed false if its checkpoint may have expired before it was written */
    public record Pin(long checkpoint, String owner, boolean confirmed) {
        /** The generation that a restore of the whole cluster has begun from the checkpoint. */
        public OptionalInt restore() {
            Matcher name = RESTORE.matcher(owner);
            return name.matches() ? OptionalInt.of(Integer.parseInt(name.group(1))) : OptionalInt.empty();
        }

        /** An adoption ends the pins of the cluster's own restore, and of the rehearsals before it. */
        boolean outlivesAdoptionBy(MetadataImage cluster) {
            return restore().orElse(Integer.MAX_VALUE) > MetadataImage.recoveriesBefore(cluster.revision());
        }
    }

    public static String ownerOfRestore(int generation) {
        return "restore-" + generation;
    }

    /** The pins of the cluster's earlier generations that stop it from deleting them. */
    public static CompletableFuture<List<CheckpointPin>> blockingDeletion(ObjectStore store, MetadataImage cluster) {
        CompletableFuture<Stream<CheckpointPin>> all = CompletableFuture.completedFuture(Stream.empty());
        for (String generation :
                Iterables.concat(cluster.remote().adopted(), cluster.remote().inherited())) {
            var pins = new Pins(store, new ObjectKeys(cluster.clusterId(), generation));
            all = all.thenCombine(
                    pins.list()
                            .thenApply(listed -> listed.stream()
                                    .filter(pin -> pin.outlivesAdoptionBy(cluster))
                                    .map(pins::toMessage)),
                    Stream::concat);
        }
        return all.thenApply(Stream::toList);
    }

    private CheckpointPin toMessage(Pin pin) {
        return CheckpointPin.newBuilder()
                .setCheckpoint(keys.generation() + "/" + pin.checkpoint())
                .setName(pin.owner())
                .build();
    }

    /** By checkpoint. */
    public CompletableFuture<List<Pin>> list() {
        return store.list(folder(), "")
                .thenApply(objects ->
                        objects.stream().flatMap(entry -> parse(entry).stream()).toList());
    }

    private static Optional<Pin> parse(ObjectStore.Entry entry) {
        Matcher parts = KEY.matcher(entry.key());
        return parts.matches()
                ? Optional.of(new Pin(Long.parseUnsignedLong(parts.group(1)), parts.group(2), entry.sizeBytes() > 0))
                : Optional.empty();
    }

    /** Idempotent. Fails with a FlotillaException if the checkpoint has expired. Brokers need feature level 16. */
    public CompletableFuture<?> pin(CheckpointKey checkpoint, String owner) {
        return list().thenCompose(pins -> {
            String key = key(checkpoint.number(), owner);
            if (pins.contains(new Pin(checkpoint.number(), owner, true))) {
                return CompletableFuture.completedFuture(null);
            } else if (pins.size() >= PINS_MAX && !pins.contains(new Pin(checkpoint.number(), owner, false))) {
                throw refusal(store.uri(folder()) + " has reached the limit of " + PINS_MAX
                        + " pins; remove one with flotilla backup unpin");
            }
            return store.put(key, new byte[0])
                    .thenCompose(written -> new Checkpoints(store, keys).listWithPinned())
                    .thenCompose(listed -> listed.contains(checkpoint)
                            ? store.put(key, owner.getBytes(UTF_8))
                            : store.delete(key).thenRun(() -> {
                                throw refusal("checkpoint " + keys.generation() + "/" + checkpoint.number()
                                        + " has just expired; see flotilla backup list");
                            }));
        });
    }

    /** Succeeds also if there is no such pin. */
    public CompletableFuture<?> unpin(long checkpoint, String owner) {
        return store.delete(key(checkpoint, owner));
    }

    private String folder() {
        return keys.folder() + "pins/";
    }

    private String key(long checkpoint, String owner) {
        if (!owner.matches(OWNER)) {
            throw refusal("the name of a pin has at most 200 letters, digits and . _ -, and starts with a letter or"
                    + " digit");
        }
        return folder() + String.format(Locale.ROOT, "%020d-%s", checkpoint, owner);
    }

    private static RuntimeException refusal(String message) {
        return FlotillaError.notApplied(ErrorCode.POLICY_VIOLATION, message).exception();
    }
}
