package io.flotilla.broker.remote.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A store that is written only while the {@link StoreAgreement} permits it. Reads always pass. */
record AgreedStore(ObjectStore store, StoreAgreement agreement) implements ObjectStore {
    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        return agreement
                .permission()
                .thenCompose(permitted -> store.put(key, sizeBytes, content))
                .thenRun(agreement::onUploaded);
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        return agreement.permission().thenCompose(permitted -> store.delete(key));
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
    public String uri(String key) {
        return store.uri(key);
    }
}
