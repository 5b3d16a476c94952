package io.flotilla.broker.remote.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A bucket, real or simulated. Keys are relative to {@code remote.storage.uri}. Thread-safe. No method blocks: requests
 * and their callbacks run on the store's threads, and each caller bounds how many it has in flight.
 *
 * <p>Every request ends within a timeout. It fails with {@link ObjectStoreException}, or with the unchecked exception
 * that its callback threw. A put or delete that has failed may still take effect, even later. After a timeout, the
 * callback may still be running.
 */
public interface ObjectStore {
    /** The most entries that one listing returns. */
    int PAGE_ENTRIES = 1_000;

    /** The bytes of a new object. A store may open it several times, expects the same bytes, and closes it. */
    @FunctionalInterface
    interface Content {
        InputStream open() throws IOException;
    }

    /** Consumes a response, and may block. A store calls it again after an IOException. */
    @FunctionalInterface
    interface Reader<T> {
        T read(InputStream bytes) throws IOException;
    }

    /** A listed object. */
    record Entry(String key, long sizeBytes) {}

    /** Creates or replaces an object. It is durable on completion, and never visible in part. */
    CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content);

    default CompletableFuture<@Nullable Void> put(String key, byte[] bytes) {
        return put(key, bytes.length, () -> new ByteArrayInputStream(bytes));
    }

    /** Reads {@code length} bytes, or fewer if the object ends before them. */
    <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader);

    /**
     * Lists up to 1,000 objects below a folder, in the order of their keys. Fewer means that there are no more.
     *
     * @param folder ends with a slash
     * @param startAfter the last key of the previous page, or empty
     */
    CompletableFuture<List<Entry>> list(String folder, String startAfter);

    /** All pages, for a folder that is known to be small. */
    default CompletableFuture<List<Entry>> listAll(String folder) {
        return listFrom(folder, "", new ArrayList<>());
    }

    private CompletableFuture<List<Entry>> listFrom(String folder, String startAfter, List<Entry> entries) {
        return list(folder, startAfter).thenCompose(page -> {
            entries.addAll(page);
            return page.size() < PAGE_ENTRIES
                    ? CompletableFuture.completedFuture(entries)
                    : listFrom(folder, page.get(page.size() - 1).key(), entries);
        });
    }

    /** The names of the folders directly below one, or below the root if it is empty; sorted. */
    CompletableFuture<List<String>> listFolders(String folder);

    /** Succeeds also if there is no such object. */
    CompletableFuture<@Nullable Void> delete(String key);

    /** The object's whole address, for messages. */
    String uri(String key);
}
