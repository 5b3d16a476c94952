package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A store that responds at once, counts requests, and breaks the first connection of each. */
public final class MemoryStore implements ObjectStore {
    final NavigableMap<String, byte[]> objects = new TreeMap<>();
    BooleanSupplier failsPut = () -> false;
    int puts;
    int gets;

    @Override
    public CompletableFuture<Void> put(String key, long sizeBytes, Content content) {
        puts++;
        try {
            try (InputStream broken = content.open()) {
                assertThat(broken.read()).isNotNegative();
            }
            try (InputStream in = content.open()) {
                assertThat(objects.put(key, in.readNBytes((int) sizeBytes))).isNull();
            }
            return failsPut.getAsBoolean()
                    ? failure(ObjectStoreException.Kind.UNAVAILABLE, key)
                    : CompletableFuture.completedFuture(null);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        gets++;
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            return failure(ObjectStoreException.Kind.NOT_FOUND, key);
        }
        try {
            reader.read(new ByteArrayInputStream(bytes, (int) position, (int) length));
            return CompletableFuture.completedFuture(
                    reader.read(new ByteArrayInputStream(bytes, (int) position, (int) length)));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private <T> CompletableFuture<T> failure(ObjectStoreException.Kind kind, String key) {
        return CompletableFuture.failedFuture(new ObjectStoreException(kind, uri(key) + ": " + kind, null));
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public String uri(String key) {
        return "memory:/" + key;
    }
}
