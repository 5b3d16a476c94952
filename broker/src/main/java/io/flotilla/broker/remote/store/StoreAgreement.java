package io.flotilla.broker.remote.store;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a broker upload and delete only while all brokers in service, the <i>members</i>, use one store, and that store
 * is no outdated copy. Different URIs can name the same store, so the proof goes through the store itself.
 *
 * <p>Each member publishes an {@link AgreementKey} for the current members, and confirms it once it finds the keys of
 * all others. It writes once all others have confirmed: a one-way copy can show it their keys, but cannot make them
 * confirm. A process never changes its store, so the result also holds for fewer members.
 *
 * <p>A broker raises its key's version after uploads, and then records it on its disks. A store with a lower version
 * lacks those uploads. Thread-safe; polls run on the loop, and must not overlap.
 */
public final class StoreAgreement {
    /** Writes wait this long for an agreement before they fail, so that an ordinary restart fails none. */
    static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An idle broker looks again after this time, because a mount or an endpoint can change under it. */
    static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** After an ordinary restart, all keys appear sooner. */
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Logger LOG = LoggerFactory.getLogger(StoreAgreement.class);
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);
    private static final String NOT_CHECKED = "it has not yet found the other brokers in the store";

    private final Ports ports;
    private final ObjectStore store;
    private final BrokersWithoutStore withoutStore;
    private final AtomicBoolean uploaded = new AtomicBoolean();
    private volatile @Nullable Agreed agreed;

    /** Guarded by this, as is {@link #refusal}. Each caller of the store bounds its own requests. */
    private final List<CompletableFuture<Boolean>> waiting = new ArrayList<>();

    /** Why writes fail at once; null unless they have been stopped for {@link #WAIT_NANOS}. */
    private @Nullable String refusal;

    private String reason = NOT_CHECKED;
    private @Nullable AgreementKey published;
    private long listedNanos;
    private long permittedNanos;

    /** The broker's last published version in each generation, which outlives the process; 0 if it is unknown. */
    public interface Versions {
        long get(String generation);

        void advance(String generation, long version);
    }

    /**
     * @param remote has the store without this protection
     * @param lacksStore asks a broker whether it has no store at all
     */
    public record Ports(
            int brokerId,
            IncarnationId incarnation,
            RemotePorts remote,
            Supplier<MetadataImage> image,
            Versions versions,
            Clock clock,
            Supplier<UUID> uuids,
            IntFunction<CompletableFuture<Boolean>> lacksStore) {}

    /** @param members their epochs by id */
    private record Agreed(String generation, Map<Integer, Long> members) {}

    public StoreAgreement(Ports ports) {
        this.ports = ports;
        this.store = ports.remote().store();
        this.withoutStore = new BrokersWithoutStore(ports.lacksStore());
        this.permittedNanos = ports.clock().nanos();
    }

    /** The store for everything but markers and heartbeats. */
    public ObjectStore guardedStore() {
        return new AgreedStore(store, this);
    }

    /** Whether the store was ever agreed on for the current generation. Until then, its contents may be outdated. */
    public boolean isEstablished() {
        MetadataImage image = ports.image().get();
        Agreed known = agreed;
        return image.featureLevel() < FeatureRange.STORE_AGREEMENT
                || (known != null && known.generation.equals(image.remote().current()));
    }

    public boolean permitsWrites() {
        return permitsWrites(ports.image().get());
    }

    private boolean permitsWrites(MetadataImage image) {
        Agreed known = agreed;
        return image.featureLevel() < FeatureRange.STORE_AGREEMENT
                || (known != null
                        && known.generation.equals(image.remote().current())
                        && known.members.entrySet().containsAll(members(image).entrySet()));
    }

    synchronized CompletableFuture<?> permission() {
        if (permitsWrites()) {
            return DONE;
        } else if (refusal != null) {
            return CompletableFuture.failedFuture(failure(refusal));
        }
        var permission = new CompletableFuture<Boolean>();
        waiting.add(permission);
        return permission;
    }

    void onUploaded() {
        uploaded.set(true);
    }

    /**
     * Fails with the reason while writes are refused.
     *
     * @param generation the current one, if this broker has read its marker
     */
    public CompletableFuture<?> poll(Optional<ObjectKeys> generation) {
        MetadataImage image = ports.image().get();
        Optional<ObjectKeys> current = generation.filter(
                keys -> keys.generation().equals(image.remote().current()) && participates(image));
        CompletableFuture<?> check = current.filter(keys -> isDue(image))
                .<CompletableFuture<?>>map(keys -> store.listAll(keys.agreement())
                        .thenComposeAsync(
                                listed -> onListed(keys, image, listed),
                                ports.remote().loop()))
                .orElse(DONE);
        return check.handleAsync(
                (done, failure) -> {
                    if (failure != null) {
                        reason = String.valueOf(StatusErrors.unwrap(failure).getMessage());
                    }
                    if (settle() && current.isPresent()) {
                        throw failure(reason);
                    } else if (failure != null) {
                        throw new CompletionException(StatusErrors.unwrap(failure));
                    }
                    return true;
                },
                ports.remote().loop());
    }

    /** Fails the writes that wait. */
    public void stop() {
        release("it is shutting down");
    }

    /** An image with an earlier incarnation has members whose keys a copy may hold. */
    private boolean participates(MetadataImage image) {
        return image.featureLevel() >= FeatureRange.STORE_AGREEMENT
                && image.brokers()
                        .broker(ports.brokerId())
                        .filter(own -> own.incarnation().equals(ports.incarnation()))
                        .isPresent();
    }

    private boolean isDue(MetadataImage image) {
        if (!image.brokers().eligible(ports.brokerId())) {
            return uploaded.get(); // it may be about to stop
        }
        long sinceNanos = ports.clock().nanos() - listedNanos;
        long intervalNanos =
                TimeUnit.MILLISECONDS.toNanos(ports.remote().settings().taskIntervalMs());
        return !permitsWrites(image)
                || published == null
                || !published.confirmed()
                || published.members() != hash(members(image))
                || sinceNanos >= (uploaded.get() ? Math.min(intervalNanos, RECHECK_NANOS) : RECHECK_NANOS);
    }

    private CompletableFuture<?> onListed(ObjectKeys keys, MetadataImage image, List<ObjectStore.Entry> entries) {
        listedNanos = ports.clock().nanos();
        List<AgreementKey> listed = entries.stream()
                .flatMap(entry -> AgreementKey.parse(entry.key()).stream())
                .toList();
        List<AgreementKey> own = listed.stream()
                .filter(key -> key.brokerId() == ports.brokerId())
                .toList();
        long stored = own.stream().mapToLong(AgreementKey::version).max().orElse(0);
        long known = ports.versions().get(keys.generation());
        if (stored < known) {
            agreed = null;
            reason = store.uri(keys.folder()) + " lacks objects that this broker has uploaded: it has the broker's"
                    + " version " + stored + " instead of " + known + ". Copy the previous store into it again, without"
                    + " deleting anything; if those objects are lost, create "
                    + store.uri(new AgreementKey(ports.brokerId(), known, 0, false, 0).in(keys)) + " with any content";
            return DONE;
        }
        Map<Integer, Long> members = members(image);
        long hash = hash(members);
        List<Integer> absent = othersWithout(members, listed, key -> key.members() == hash);
        List<Integer> unconfirmed = othersWithout(members, listed, key -> key.members() == hash && key.confirmed());
        if (ports.clock().nanos() - permittedNanos >= PROBE_NANOS) {
            absent.forEach(id -> withoutStore.probe(id, members.getOrDefault(id, -1L)));
        }
        if (unconfirmed.isEmpty() && members.containsKey(ports.brokerId())) {
            agreed = new Agreed(keys.generation(), members);
        }
        reason = unconfirmed.isEmpty()
                ? NOT_CHECKED
                : "the brokers " + (absent.isEmpty() ? unconfirmed : absent) + " have not confirmed that they use "
                        + store.uri("") + "; remote.storage.uri must name the same bucket or shared directory on"
                        + " every broker, and each must be able to write to it";
        return publish(keys, own, stored, hash, absent.isEmpty() || permitsWrites(image));
    }

    private List<Integer> othersWithout(
            Map<Integer, Long> members, List<AgreementKey> listed, Predicate<AgreementKey> wanted) {
        var others = new TreeMap<>(members);
        others.remove(ports.brokerId());
        others.entrySet().removeIf(other -> withoutStore.contains(other.getKey(), other.getValue()));
        listed.stream().filter(wanted).forEach(key -> others.remove(key.brokerId()));
        return List.copyOf(others.keySet());
    }

    /** Makes a key with this state the broker's only one. */
    private CompletableFuture<?> publish(
            ObjectKeys keys, List<AgreementKey> own, long stored, long members, boolean confirmed) {
        boolean raises = uploaded.getAndSet(false);
        long version = stored + (raises ? 1 : 0);
        AgreementKey last = published;
        if (last != null
                && own.contains(last)
                && last.equals(new AgreementKey(ports.brokerId(), version, members, confirmed, last.nonce()))) {
            return deleteAllBut(last, own, keys);
        }
        long nonce = ports.uuids().get().getLeastSignificantBits();
        var next = new AgreementKey(ports.brokerId(), version, members, confirmed, nonce);
        return store.put(next.in(keys), new byte[0])
                .whenCompleteAsync(
                        (done, failure) -> {
                            published = failure == null ? next : null;
                            if (failure == null) {
                                ports.versions().advance(keys.generation(), version);
                            } else if (raises) {
                                uploaded.set(true);
                            }
                        },
                        ports.remote().loop())
                .thenCompose(done -> deleteAllBut(next, own, keys));
    }

    /** The kept key has the highest version. A key that remains is harmless, and the next listing has it again. */
    private CompletableFuture<?> deleteAllBut(AgreementKey kept, List<AgreementKey> own, ObjectKeys keys) {
        return CompletableFuture.allOf(own.stream()
                        .filter(key -> !key.equals(kept))
                        .map(key -> store.delete(key.in(keys)))
                        .toArray(CompletableFuture[]::new))
                .handle((done, failure) -> true);
    }

    /** Returns whether writes are refused. */
    private boolean settle() {
        long nowNanos = ports.clock().nanos();
        if (permitsWrites()) {
            if (nowNanos - permittedNanos >= WAIT_NANOS && published != null) {
                LOG.info("All brokers use the same remote storage, so this one uploads and deletes");
            }
            permittedNanos = nowNanos;
            release(null);
            return false;
        } else if (nowNanos - permittedNanos >= WAIT_NANOS) {
            release(reason);
            return true;
        }
        return false;
    }

    /** Ends the wait of all writes. */
    private void release(@Nullable String refusedBecause) {
        List<CompletableFuture<Boolean>> released;
        synchronized (this) {
            refusal = refusedBecause;
            released = List.copyOf(waiting);
            waiting.clear();
        }
        for (CompletableFuture<Boolean> permission : released) {
            if (refusedBecause == null) {
                permission.complete(true);
            } else {
                permission.completeExceptionally(failure(refusedBecause));
            }
        }
    }

    private ObjectStoreException failure(String why) {
        String message = "broker " + ports.brokerId() + " uploads and deletes nothing, because " + why;
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, message, null);
    }

    private static Map<Integer, Long> members(MetadataImage image) {
        Map<Integer, Long> epochs = new TreeMap<>();
        image.brokers().eligible().forEach(broker -> epochs.put(broker.brokerId(), broker.epoch()));
        return epochs;
    }

    private static long hash(Map<Integer, Long> members) {
        Hasher hasher = Hashing.farmHashFingerprint64().newHasher();
        members.forEach((id, epoch) -> hasher.putInt(id).putLong(epoch));
        return hasher.hash().asLong();
    }
}
