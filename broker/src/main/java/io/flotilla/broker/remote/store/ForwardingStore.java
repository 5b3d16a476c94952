package io.flotilla.broker.remote.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Passes every request to another store, except those that a subclass overrides. */
abstract class ForwardingStore implements ObjectStore {
    private final ObjectStore store;

    ForwardingStore(ObjectStore store) {
        this.store = store;
    }

    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        return store.put(key, sizeBytes, content);
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        return store.get(key, position, length, reader);
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return store.list(folder, startAfter);
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        return store.listFolders(folder);
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        return store.delete(key);
    }

    @Override
    public String uri(String key) {
        return store.uri(key);
    }
}
