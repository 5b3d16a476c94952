package io.flotilla.broker.remote.store;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A store that is written only while the {@link StoreAgreement} permits it. Reads always pass. */
final class AgreedStore extends ForwardingStore {
    private final StoreAgreement agreement;

    AgreedStore(ObjectStore store, StoreAgreement agreement) {
        super(store);
        this.agreement = agreement;
    }

    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        return agreement
                .permission()
                .thenCompose(permitted -> super.put(key, sizeBytes, content))
                .thenRun(agreement::onUploaded);
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        return agreement.permission().thenCompose(permitted -> super.delete(key));
    }
}
