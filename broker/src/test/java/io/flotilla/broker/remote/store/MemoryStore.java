package io.flotilla.broker.remote.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/** The store of the broker's tests. It counts requests, and by default responds at once and without faults. */
public final class MemoryStore implements ObjectStore {
    public final NavigableMap<String, byte[]> objects = new TreeMap<>();

    /** The puts that {@link #delays} has failed, which a test may still apply. */
    public final NavigableMap<String, byte[]> delayed = new TreeMap<>();

    /** Runs each request. */
    public Executor executor = Runnable::run;

    /** The keys whose requests fail without an effect. */
    public Predicate<String> refuses = key -> false;

    public Predicate<String> delays = key -> false;

    /** The keys whose puts fail after taking effect. */
    public Predicate<String> losesResponse = key -> false;

    /** Whether the first connection of each put and get breaks, so that its callback runs again. */
    public boolean breaksConnections;

    public int puts;
    public int gets;
    public int inFlight;
    public long bytesRead;
    public long bytesWritten;

    /** Stores a small object, whatever the faults. */
    public void add(String key) {
        objects.put(key, new byte[0]);
    }

    @Override
    public CompletableFuture<Void> put(String key, long sizeBytes, Content content) {
        puts++;
        bytesWritten += sizeBytes;
        return request(key, () -> {
            if (breaksConnections) {
                try (InputStream broken = content.open()) {
                    broken.readNBytes(1);
                }
            }
            try (InputStream in = content.open()) {
                byte[] bytes = in.readAllBytes();
                assertThat((long) bytes.length).as("size of " + key).isEqualTo(sizeBytes);
                (delays.test(key) ? delayed : objects).put(key, bytes);
            }
            if (delays.test(key) || losesResponse.test(key)) {
                throw new IOException("timed out");
            }
            return null;
        });
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        gets++;
        bytesRead += length;
        return request(key, () -> {
            byte[] bytes = objects.get(key);
            if (bytes == null) {
                throw failure(Kind.NOT_FOUND, key);
            }
            int from = (int) Math.min(position, bytes.length);
            int size = (int) Math.min(length, bytes.length - from);
            if (breaksConnections && size > 0) {
                breakBeforeEnd(new ByteArrayInputStream(bytes, from, size - 1), reader);
            }
            return reader.read(new ByteArrayInputStream(bytes, from, size));
        });
    }

    private static void breakBeforeEnd(InputStream bytes, Reader<?> reader) {
        try {
            InputStream closed = InputStream.nullInputStream();
            closed.close();
            reader.read(new SequenceInputStream(bytes, closed));
        } catch (IOException expected) {
            // The store repeats the request.
        }
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return request(
                folder,
                () -> objects.tailMap(startAfter, false).entrySet().stream()
                        .filter(object -> object.getKey().startsWith(folder))
                        .limit(PAGE_ENTRIES)
                        .map(object -> new Entry(object.getKey(), object.getValue().length))
                        .toList());
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        return request(
                folder,
                () -> objects.keySet().stream()
                        .filter(key -> key.startsWith(folder) && key.indexOf('/', folder.length()) >= 0)
                        .map(key -> key.substring(folder.length(), key.indexOf('/', folder.length())))
                        .distinct()
                        .toList());
    }

    @Override
    public CompletableFuture<Void> delete(String key) {
        return request(key, () -> {
            objects.remove(key);
            return null;
        });
    }

    @Override
    public String uri(String key) {
        return "memory://" + key;
    }

    private ObjectStoreException failure(Kind kind, String key) {
        return new ObjectStoreException(kind, uri(key) + ": " + kind, null);
    }

    private <T> CompletableFuture<T> request(String key, Callable<T> action) {
        var result = new CompletableFuture<T>();
        inFlight++;
        executor.execute(() -> {
            inFlight--;
            try {
                if (refuses.test(key)) {
                    throw new IOException("refused");
                }
                result.complete(action.call());
            } catch (IOException e) {
                result.completeExceptionally(failure(Kind.UNAVAILABLE, key));
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }
}
