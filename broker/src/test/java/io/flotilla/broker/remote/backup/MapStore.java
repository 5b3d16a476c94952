package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** A store in memory, whose requests complete at once. */
final class MapStore implements ObjectStore {
    final NavigableMap<String, byte[]> objects = new TreeMap<>();
    /** The puts that have failed, which a test may still apply. */
    final NavigableMap<String, byte[]> delayed = new TreeMap<>();

    Predicate<String> delays = key -> false;

    @Override
    public CompletableFuture<Void> put(String key, long sizeBytes, Content content) {
        try (InputStream in = content.open()) {
            (delays.test(key) ? delayed : objects).put(key, in.readNBytes((int) sizeBytes));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        return delays.test(key)
                ? CompletableFuture.failedFuture(
                        new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, key, null))
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        if (!objects.containsKey(key)) {
            return CompletableFuture.failedFuture(
                    new ObjectStoreException(ObjectStoreException.Kind.NOT_FOUND, key, null));
        }
        try {
            return CompletableFuture.completedFuture(
                    reader.read(new ByteArrayInputStream(objects.get(key), (int) position, (int) length)));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return CompletableFuture.completedFuture(objects.tailMap(startAfter, false).entrySet().stream()
                .filter(object -> object.getKey().startsWith(folder))
                .limit(1_000)
                .map(object -> new Entry(object.getKey(), object.getValue().length))
                .toList());
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        objects.remove(key);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public String uri(String key) {
        return "map://" + key;
    }
}
