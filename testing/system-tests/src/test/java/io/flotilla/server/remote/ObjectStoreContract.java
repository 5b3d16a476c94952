package io.flotilla.server.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.testkit.internal.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What every store must do. */
abstract class ObjectStoreContract {
    ObjectStoreClient store;

    /** An empty store. */
    abstract RemoteConfig config() throws IOException;

    static RemoteConfig config(URI uri, URI endpoint) {
        return new RemoteConfig(
                uri,
                Optional.ofNullable(endpoint),
                Optional.of("us-east-1"),
                new RemoteSettings(1, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF));
    }

    static void assertFails(CompletableFuture<?> request, Kind kind, String... texts) {
        assertThatThrownBy(request::join)
                .cause()
                .hasMessageContainingAll(texts)
                .isInstanceOfSatisfying(
                        ObjectStoreException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    static ObjectStoreException failureOf(CompletableFuture<?> request) {
        return (ObjectStoreException) catchThrowable(request::join).getCause();
    }

    CompletableFuture<byte[]> get(String key, long position, long length) {
        return store.get(key, position, length, InputStream::readAllBytes);
    }

    private void putAll(List<String> keys) {
        Lists.partition(keys, 16)
                .forEach(some -> some.stream()
                        .map(key -> store.put(key, new byte[1]))
                        .toList()
                        .forEach(CompletableFuture::join));
    }

    @BeforeEach
    void open() throws IOException {
        store = ObjectStoreClient.open(config());
        store.put("cluster/marker", new byte[0]).join();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void rangesEndWithTheObject() {
        byte[] bytes = new byte[3_000_001];
        new Random(1).nextBytes(bytes);
        store.put("a/b", bytes).join();

        assertThat(get("a/b", 0, Long.MAX_VALUE).join()).isEqualTo(bytes);
        assertThat(get("a/b", 7, 200_000).join()).isEqualTo(Arrays.copyOfRange(bytes, 7, 200_007));
        assertThat(get("a/b", 3_000_000, 9).join()).containsExactly(bytes[3_000_000]);
        assertThat(get("a/b", 3_000_000, Long.MAX_VALUE).join()).hasSize(1);
        assertThat(get("a/b", 4_000_000, 9).join()).isEmpty();
        assertThat(get("a/b", 7, 0).join()).isEmpty();
        assertThat(get("cluster/marker", 0, 9).join()).isEmpty();
    }

    @Test
    void objectIsReplacedAndDeleted() {
        store.put("a/b", new byte[] {1, 2}).join();
        store.put("a/b", new byte[] {3}).join();
        assertThat(get("a/b", 0, 9).join()).containsExactly(3);

        store.delete("a/b").join();
        store.delete("a/b").join();

        assertFails(get("a/b", 0, 9), Kind.NOT_FOUND, store.uri("a/b"));
        assertThat(store.list("a/", "").join()).isEmpty();
    }

    @Test
    void listsArePagedInKeyOrder() {
        List<String> keys = IntStream.range(0, 1_003)
                .mapToObj(i -> "logs/t" + i % 2 + "/" + i % 13 + "/" + i)
                .sorted()
                .toList();
        putAll(keys);
        putAll(List.of("logs2/other"));

        assertThat(store.list("logs/", "").join())
                .extracting(ObjectStore.Entry::key)
                .isEqualTo(keys.subList(0, 1_000));
        assertThat(store.listAll("logs/").join())
                .extracting(ObjectStore.Entry::key)
                .isEqualTo(keys);
        for (int last : new int[] {40, 999, 1_002}) {
            store.delete(keys.get(last)).join();
            assertThat(store.list("logs/", keys.get(last)).join())
                    .isEqualTo(keys.stream()
                            .skip(last + 1L)
                            .map(key -> new ObjectStore.Entry(key, 1))
                            .toList());
        }
    }

    @Test
    void foldersAreListedWithoutObjects() {
        putAll(List.of("cluster/1-b/x/y", "cluster/0-a/x"));

        assertThat(store.listFolders("").join()).containsExactly("cluster");
        assertThat(store.listFolders("cluster/").join()).containsExactly("0-a", "1-b");
        assertThat(store.listFolders("none/").join()).isEmpty();
    }

    @Test
    void shortContentLeavesNoObject() {
        assertFails(store.put("a", 9, () -> new ByteArrayInputStream(new byte[4])), Kind.UNAVAILABLE, "4 of 9 bytes");
        assertFails(get("a", 0, 9), Kind.NOT_FOUND, store.uri("a"));
    }

    @Test
    void exceptionOfACallbackFailsItsRequest() {
        var thrown = new IllegalStateException("the log is closed");

        assertThatThrownBy(store.put("a", 9, () -> {
                    throw thrown;
                })::join)
                .cause()
                .isSameAs(thrown);
        assertThatThrownBy(store.get("cluster/marker", 0, 9, bytes -> {
                    throw thrown;
                })::join)
                .cause()
                .isSameAs(thrown);
    }

    @Test
    void blockedUploadsDelayNeitherReadsNorClosing() {
        var never = new CompletableFuture<InputStream>();
        var puts = IntStream.range(0, 50)
                .mapToObj(i -> store.put("a" + i, 1, never::join))
                .toList();

        assertThat(get("cluster/marker", 0, 9).join()).isEmpty();
        store.close();

        puts.forEach(put -> assertFails(put, Kind.UNAVAILABLE, "closed"));
        assertFails(get("cluster/marker", 0, 9), Kind.UNAVAILABLE, "closed");
        never.cancel(false);
        Await.until(
                "the threads exit",
                Duration.ofSeconds(60),
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("remote-put")));
    }
}
