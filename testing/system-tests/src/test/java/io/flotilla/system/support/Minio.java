package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** MinIO on loopback, which scripts/test.sh installs. Register it in a static field. Only CI requires it. */
public final class Minio implements BeforeAllCallback, AfterAllCallback {
    private static final Path PROGRAM = Repository.ROOT.resolve("target/minio/bin/minio");

    private final int port = FreePorts.take(1).get(0);
    private final Path folder =
            Path.of("target", "fixtures", UUID.randomUUID().toString()).toAbsolutePath();
    private Process process;
    private S3Client client;

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + port);
    }

    /** For the requests that Flotilla never sends. */
    public S3Client client() {
        return client;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        assumeTrue(Files.isExecutable(PROGRAM) || System.getenv("CI") != null, PROGRAM + " is not installed");
        SeaweedFs.CREDENTIALS.forEach(System::setProperty);
        var builder = new ProcessBuilder(
                        PROGRAM.toString(), "server", "--quiet", "--address", "127.0.0.1:" + port, "data")
                .directory(Files.createDirectories(folder).toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("minio.log").toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        folder.toString(),
                        "MINIO_ROOT_USER",
                        SeaweedFs.CREDENTIALS.get("aws.accessKeyId"),
                        "MINIO_ROOT_PASSWORD",
                        SeaweedFs.SECRET,
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_CALLHOME_ENABLE",
                        "off",
                        "MINIO_BROWSER",
                        "off"));
        process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-minio"));
        client = S3Client.builder()
                .endpointOverride(endpoint())
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .build();
        Await.untilNoneMissing(Duration.ofMinutes(2), this::tryList);
    }

    private String tryList() {
        assertThat(process.isAlive())
                .as(() -> contentOf(folder.resolve("minio.log").toFile()))
                .isTrue();
        try {
            client.listBuckets();
            return "";
        } catch (SdkException | UncheckedIOException e) {
            return e.toString();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException, InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
            client.close();
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
