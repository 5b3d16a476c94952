package io.flotilla.system.support;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** An S3 server on loopback, which scripts/test.sh installs. Register it in a static field. Only CI requires it. */
public final class SeaweedFs implements BeforeAllCallback, AfterAllCallback {
    public static final String BUCKET = "records";
    public static final String SECRET = "dummysecret";

    /** System properties that end the SDK's credential chain at its first step. */
    public static final Map<String, String> CREDENTIALS =
            Map.of("aws.accessKeyId", "dummykey", "aws.secretAccessKey", SECRET, "aws.disableEc2Metadata", "true");

    private static final List<String> SERVICES = List.of("s3", "master", "volume", "filer");
    private static final Path PROGRAM = Repository.ROOT.resolve("target/seaweedfs/bin/weed");

    private final List<Integer> ports = FreePorts.take(9);
    private final Path folder =
            Path.of("target", "fixtures", UUID.randomUUID().toString()).toAbsolutePath();
    private Process process;
    private TcpProxy proxy;

    /** Carries all requests to {@link #endpoint}. */
    public TcpProxy proxy() {
        return proxy;
    }

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + ports.get(8));
    }

    /** The server keys of {@link RemoteFixture}, for this store. */
    public Map<String, String> properties(Map<String, String> overrides) {
        Map<String, String> properties = RemoteFixture.properties(folder);
        properties.put("remote.storage.uri", "s3://" + BUCKET + "/flotilla");
        properties.put("remote.storage.endpoint", endpoint().toString());
        properties.put("remote.storage.region", "us-east-1");
        properties.putAll(overrides);
        return properties;
    }

    /** The store that {@link #properties} names. The caller closes it. */
    public ObjectStoreClient open() {
        return ObjectStoreClient.open(new RemoteConfig(
                URI.create("s3://" + BUCKET + "/flotilla"),
                Optional.of(endpoint()),
                Optional.of("us-east-1"),
                new RemoteSettings(1, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF)));
    }

    /** The keys of the first 1,000 tiered objects, in order. */
    public List<String> tieredObjects() {
        try (var store = open()) {
            return store.listFolders("").join().stream()
                    .flatMap(cluster -> store.list(cluster + "/", "").join().stream())
                    .map(ObjectStore.Entry::key)
                    .filter(key -> key.endsWith(".remote"))
                    .toList();
        }
    }

    /** Alters each request's access key, so that the server refuses it. */
    public void refuseCredentials() {
        proxy.filter((toTarget, bytes, length) -> {
            int key = new String(bytes, 0, length, ISO_8859_1).indexOf("dummykey/");
            if (key >= 0) {
                bytes[key] = 'x';
            }
        });
    }

    public void heal() {
        proxy.filter(TcpProxy.Filter.NONE);
        proxy.accept();
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        assumeTrue(Files.isExecutable(PROGRAM) || System.getenv("CI") != null, PROGRAM + " is not installed");
        CREDENTIALS.forEach(System::setProperty);
        List<String> command = new ArrayList<>(List.of(PROGRAM.toString()));
        command.addAll(List.of("""
                -logtostderr server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none
                -master.volumeSizeLimitMB=64 -volume.max=50 -volume.minFreeSpace=0 -s3 -s3.port.iceberg=0
                -s3.localSocket=s3.sock -filer.localSocket=filer.sock""".split("\\s")));
        var port = ports.iterator();
        for (String service : SERVICES) {
            command.add("-" + service + ".port=" + port.next());
            command.add("-" + service + ".port.grpc=" + port.next());
        }
        var builder = new ProcessBuilder(command)
                .directory(Files.createDirectories(folder).toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("weed.log").toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "AWS_ACCESS_KEY_ID",
                        "dummykey",
                        "AWS_SECRET_ACCESS_KEY",
                        SECRET,
                        "AWS_EC2_METADATA_DISABLED",
                        "true"));
        proxy = new TcpProxy(ports.get(8), ports.get(0));
        process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "end-seaweedfs"));
        try (S3Client s3 = S3Client.builder()
                .endpointOverride(endpoint())
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .build()) {
            Await.untilNoneMissing(Duration.ofMinutes(2), () -> tryWrite(s3));
        }
    }

    private String tryWrite(S3Client s3) {
        assertThat(process.isAlive())
                .as(() -> contentOf(folder.resolve("weed.log").toFile()))
                .isTrue();
        try {
            if (s3.listBuckets().buckets().isEmpty()) {
                s3.createBucket(create -> create.bucket(BUCKET));
            }
            s3.putObject(put -> put.bucket(BUCKET).key("ready"), RequestBody.fromBytes(new byte[4096]));
            return "";
        } catch (SdkException | UncheckedIOException e) {
            return e.toString();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException, InterruptedException {
        if (process != null) {
            proxy.close();
            process.destroyForcibly().waitFor();
            for (int i = 0; i < SERVICES.size(); i++) { // no option moves these
                Files.deleteIfExists(
                        Path.of("/tmp/seaweedfs-%s-grpc-%d.sock".formatted(SERVICES.get(i), ports.get(2 * i + 1))));
            }
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
