package io.flotilla.server.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.server.config.RemoteConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("unit")
class FileBucketTest extends ObjectStoreContract {
    @TempDir
    Path folder;

    private Path root;

    @Override
    RemoteConfig config() throws IOException {
        root = Files.createDirectories(folder.resolve("a mount"));
        return config(root.toUri(), null);
    }

    @Test
    void unmountedDirectoryIsUnavailable() throws IOException {
        Path away = Files.move(root, folder.resolve("away"));
        assertFails(store.put("a", new byte[1]), Kind.UNAVAILABLE, "does not exist");

        try (var restarted = ObjectStoreClient.open(config())) {
            assertFails(store.put("a", new byte[1]), Kind.UNAVAILABLE, "mounted");
            for (ObjectStore client : List.of(store, restarted)) {
                assertFails(client.get("cluster/marker", 0, 1, InputStream::read), Kind.UNAVAILABLE, "mounted");
                assertFails(client.list("cluster/", ""), Kind.UNAVAILABLE, "mounted");
                assertFails(client.listFolders(""), Kind.UNAVAILABLE, "mounted");
                assertFails(client.delete("cluster/marker"), Kind.UNAVAILABLE, "mounted");
            }
        }
        assertThat(root).isEmptyDirectory();

        Files.move(away, root, StandardCopyOption.REPLACE_EXISTING);
        assertThat(store.list("cluster/", "").join()).hasSize(1);
    }

    @Test
    void commandDoesNotWaitForAMissingDirectory() {
        try (var command =
                ObjectStoreClient.openForCommand(config(folder.resolve("typo").toUri(), null), note -> {})) {
            assertThat(failureOf(command.listFolders("")))
                    .hasMessageContaining("does not exist")
                    .matches(failure -> !failure.isDenied());
        }
    }

    @Test
    void readOnlyDirectoryDeniesWrites() {
        List<Path> folders = List.of(root, root.resolve(".staging"), root.resolve("cluster"));
        folders.forEach(path -> path.toFile().setWritable(false));
        try {
            assumeFalse(Files.isWritable(root), "permissions do not apply to root");

            assertThat(failureOf(store.put("a", new byte[1])).isDenied()).isTrue();
            assertThat(failureOf(store.delete("cluster/marker")).isDenied()).isTrue();
            assertThat(store.list("cluster/", "").join()).hasSize(1);
        } finally {
            folders.forEach(path -> path.toFile().setWritable(true));
        }
    }

    @Test
    void concurrentPutsAndDeletesLeaveNoFolder() {
        IntStream.range(0, 100)
                .mapToObj(i -> "a/b/" + i % 3 + "/" + i)
                .map(key -> store.put(key, new byte[1]).thenCompose(done -> store.delete(key)))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(root.resolve("a")).doesNotExist();
        assertThat(root.resolve(".staging")).isEmptyDirectory();
    }

    @Test
    void onlyOldTemporaryFilesAreDeleted() throws IOException {
        Files.createFile(root.resolve(".staging/active"));
        Files.setLastModifiedTime(Files.createFile(root.resolve(".staging/crashed")), FileTime.fromMillis(1_000));

        store.close();
        open();

        assertThat(root.resolve(".staging").toFile().list()).containsExactly("active");
    }

    @Test
    void folderSortsByItsSlash() {
        List<String> keys = List.of("f/a-1", "f/a/1", "f/a0");
        keys.forEach(key -> store.put(key, new byte[0]).join());

        assertThat(store.list("f/", "").join())
                .extracting(ObjectStore.Entry::key)
                .isEqualTo(keys);
        assertThat(store.list("f/", "f/a-1").join())
                .extracting(ObjectStore.Entry::key)
                .containsExactly("f/a/1", "f/a0");
    }

    @Test
    void keyCannotLeaveTheDirectory() {
        assertFails(store.put("../outside", new byte[1]), Kind.UNAVAILABLE, "outside the store");
    }
}
