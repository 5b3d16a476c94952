package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Finds, among listed objects that no entry names, those that no page names either. One operation at a time. */
public final class Orphans {
    private final Set<String> keys = new LinkedHashSet<>();
    private final Map<ManifestEntry, List<ObjectKeys.Tiered>> byRange = new LinkedHashMap<>();

    /** Takes what it needs from the core, so that the pages can be read later and on other threads. */
    public Orphans(ManifestCore core, List<ObjectKeys.Tiered> candidates) {
        for (ObjectKeys.Tiered listed : candidates) {
            keys.add(listed.key());
            core.rangesAt(listed.partition(), listed.object().getBaseOffset())
                    .forEach(range -> byRange.computeIfAbsent(range, unused -> new ArrayList<>())
                            .add(listed));
        }
    }

    /**
     * Reads one page at a time, and returns the keys of the orphans. A lost page keeps all objects in its range.
     *
     * @param onLost told of each lost page whose offsets a manifest still serves
     */
    public CompletableFuture<List<String>> find(PageStore pages, BiConsumer<ManifestPage, Throwable> onLost) {
        CompletableFuture<?> read = Steps.DONE;
        for (var each : byRange.entrySet()) {
            ManifestEntry range = each.getKey();
            read = read.thenCompose(earlier -> pages.read(range.id(), range.range()))
                    .thenAccept(objects -> keepNamed(each.getValue(), objects))
                    .exceptionally(failure -> {
                        if (!ObjectStoreException.isLost(failure)) {
                            throw new CompletionException(StatusErrors.unwrap(failure));
                        }
                        each.getValue().forEach(listed -> keys.remove(listed.key()));
                        if (range.isLive()) {
                            onLost.accept(range.range().getPage(), StatusErrors.unwrap(failure));
                        }
                        return null;
                    });
        }
        return read.thenApply(all -> List.copyOf(keys));
    }

    private void keepNamed(List<ObjectKeys.Tiered> listed, List<RemoteObject> objects) {
        Set<Long> nonces = objects.stream().map(RemoteObject::getNonce).collect(Collectors.toSet());
        listed.stream()
                .filter(each -> nonces.contains(each.object().getNonce()))
                .forEach(each -> keys.remove(each.key()));
    }
}
