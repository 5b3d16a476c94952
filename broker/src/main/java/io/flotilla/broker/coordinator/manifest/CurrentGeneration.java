package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The generation in which this broker may write and delete: the current one, once the broker has read its marker and
 * the brokers have agreed on the store. The leader of the first manifest shard begins a generation if there is none.
 * Thread-safe; polls must not overlap.
 */
public final class CurrentGeneration implements Supplier<Optional<ObjectKeys>> {
    private static final Logger LOG = LoggerFactory.getLogger(CurrentGeneration.class);

    private final int brokerId;
    private final Ports ports;
    private final BooleanSupplier agreed;
    private volatile String verified = "";

    /** Reused until the metadata has a generation, so that retries leave no further markers. */
    private String proposed = "";

    /** @param image at least as recent as that of any manifest shard on this broker */
    public record Ports(
            ObjectStore store,
            Supplier<MetadataImage> image,
            Supplier<CompletionStage<?>> createTopic,
            Function<RemoteStorageOperation, CompletionStage<?>> controller,
            Supplier<UUID> uuids) {}

    /** For a broker that needs no agreement. */
    CurrentGeneration(int brokerId, Ports ports) {
        this(brokerId, ports, () -> true);
    }

    public CurrentGeneration(int brokerId, Ports ports, BooleanSupplier agreed) {
        this.brokerId = brokerId;
        this.ports = ports;
        this.agreed = agreed;
    }

    @Override
    public Optional<ObjectKeys> get() {
        return marked().filter(keys -> agreed.getAsBoolean());
    }

    /** The current generation, once the broker has read its marker, which a copy of the store has too. */
    public Optional<ObjectKeys> marked() {
        MetadataImage image = ports.image().get();
        String current = image.remote().current();
        return !current.isEmpty() && current.equals(verified)
                ? Optional.of(new ObjectKeys(image.clusterId(), current))
                : Optional.empty();
    }

    /** Does nothing once the current generation is verified. */
    public CompletableFuture<?> poll() {
        MetadataImage image = ports.image().get();
        if (marked().isPresent() || !image.brokers().eligible(brokerId)) {
            return CompletableFuture.completedFuture(null);
        }
        return FeatureRange.check("remote storage needs", FeatureRange.REMOTE_STORAGE, image.featureLevel())
                .<CompletableFuture<?>>map(error -> CompletableFuture.failedFuture(error.exception()))
                .orElseGet(() -> ports.createTopic().get().toCompletableFuture())
                .thenCompose(created -> begin(ports.image().get()))
                .thenCompose(begun -> verify(ports.image().get()));
    }

    private CompletionStage<?> begin(MetadataImage image) {
        int leader =
                InternalTopic.REMOTE.in(image).orElseThrow().partitions().get(0).leader();
        boolean readOnly = image.brokerConfigs().isReadOnlyCopy();
        if (!image.remote().current().isEmpty() || leader != brokerId || readOnly) {
            return CompletableFuture.completedFuture(null);
        }
        String prefix = MetadataImage.recoveriesBefore(image.revision()) + "-";
        if (!proposed.startsWith(prefix) || image.remote().isRetired(proposed)) {
            proposed = prefix + HexFormat.of().toHexDigits(ports.uuids().get().getLeastSignificantBits());
        }
        var operation = RemoteStorageOperation.newBuilder().setBegin(proposed).build();
        return ports.store()
                .put(new ObjectKeys(image.clusterId(), proposed).marker(), proposed.getBytes(StandardCharsets.UTF_8))
                .thenCompose(written -> ports.controller().apply(operation));
    }

    private CompletionStage<?> verify(MetadataImage image) {
        var keys = new ObjectKeys(image.clusterId(), image.remote().current());
        if (keys.generation().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        proposed = "";
        return ports.store().get(keys.marker(), 0, 1, InputStream::read).handle((first, failure) -> {
            if (failure == null) {
                LOG.info("Using remote storage at {}", ports.store().uri(keys.folder()));
                verified = keys.generation();
                return keys;
            }
            if (StatusErrors.unwrap(failure) instanceof ObjectStoreException e
                    && e.kind() == ObjectStoreException.Kind.NOT_FOUND) {
                throw new ObjectStoreException(
                        e.kind(),
                        ports.store().uri(keys.marker())
                                + " is missing, so this broker uploads and deletes nothing; remote.storage.uri must"
                                + " name the same bucket or shared directory on every broker. If the store was"
                                + " replaced, copy its objects; if they are lost, create this one with any content",
                        e);
            }
            throw new CompletionException(StatusErrors.unwrap(failure));
        });
    }

    public RemoteGenerations all() {
        return ports.image().get().remote();
    }

    CompletionStage<?> forget(String adopted) {
        return ports.controller()
                .apply(RemoteStorageOperation.newBuilder().setForget(adopted).build());
    }
}
