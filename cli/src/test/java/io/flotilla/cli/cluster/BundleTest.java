package io.flotilla.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BundleTest {
    @TempDir
    Path folder;

    @Test
    void aFileThatIsTooLargeOrIsDeniedIsListedAndTheOthersAreKept() throws IOException {
        Path file = folder.resolve("bundle.zip");
        try (var bundle = new Bundle(file, 100)) {
            bundle.addFolder("node-1", Map.of("a.txt", "x".repeat(60)));
            bundle.addFolder("node-2", Map.of("a.txt", "x".repeat(60)));
            bundle.addJson("quorum.json", () -> {
                throw FlotillaError.notApplied(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "denied")
                        .exception();
            });
            bundle.addFolder("node-3", Map.of("../a.txt", "x"));

            assertThat(bundle.finish())
                    .containsExactly(
                            "node-2/a.txt: its 60 bytes would exceed the limit of 100",
                            "quorum.json: CLUSTER_AUTHORIZATION_FAILED: denied");
        }
        try (var zip = new ZipFile(file.toFile())) {
            assertThat(zip.stream().map(ZipEntry::getName))
                    .containsExactly("node-1/a.txt", "node-3/__a.txt", "README.txt");
        }
    }

    @Test
    void aSecretInAnyJsonValueIsHidden() throws IOException {
        Path file = folder.resolve("bundle.zip");
        List<String> values = List.of("kept", "a ssl.key.password=PLANTED");
        try (var bundle = new Bundle(file, 1_000)) {
            bundle.addJson("a.json", () -> Map.of("list", values, "text", values.get(1)));
            assertThat(bundle.finish()).isEmpty();
        }
        try (var zip = new ZipFile(file.toFile())) {
            assertThat(new String(zip.getInputStream(zip.getEntry("a.json")).readAllBytes(), UTF_8))
                    .contains("kept")
                    .doesNotContain("PLANTED");
        }
    }

    @Test
    void anUnfinishedArchiveIsDeleted() throws IOException {
        try (var bundle = new Bundle(folder.resolve("bundle.zip"), 100)) {
            bundle.addJson("health.json", Map::of);
        }
        assertThat(folder).isEmptyDirectory();
    }
}
