package io.flotilla.server.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.system.support.SeaweedFs;
import java.io.IOException;
import java.net.URI;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class S3BucketTest extends ObjectStoreContract {
    @RegisterExtension
    static final SeaweedFs S3 = new SeaweedFs();

    @Override
    RemoteConfig config() {
        S3.heal();
        return config(URI.create("s3://" + SeaweedFs.BUCKET + "/test=" + UUID.randomUUID()), S3.endpoint());
    }

    @Test
    void missingBucketIsUnavailable() {
        try (var other = ObjectStoreClient.open(config(URI.create("s3://missing"), S3.endpoint()))) {
            assertFails(other.list("a/", ""), Kind.UNAVAILABLE, "NoSuchBucket");
        }
    }

    @Test
    void refusedCredentialsAreReportedAlsoForALargeUpload() {
        S3.refuseCredentials();

        assertFails(get("a", 0, 1), Kind.UNAVAILABLE, store.uri("a"), "InvalidAccessKeyId");
        assertFails(store.put("a", new byte[16 << 20]), Kind.UNAVAILABLE, "HTTP 403", "check the credentials");
    }

    @Test
    void uploadThatIsDamagedInTransitIsRepeated() {
        var damaged = new AtomicBoolean();
        S3.proxy().filter((toTarget, bytes, length) -> {
            if (toTarget && bytes[length - 1] == 0 && !damaged.getAndSet(true)) {
                bytes[length - 1] = 1;
            }
        });

        store.put("a", new byte[100_000]).join();

        assertThat(damaged).isTrue();
        assertThat(get("a", 0, 100_000).join()).isEqualTo(new byte[100_000]);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void brokenTransferIsRepeated(boolean upload) {
        var broken = new AtomicBoolean();
        var passed = new AtomicLong();
        S3.proxy().filter((toTarget, bytes, length) -> {
            if (toTarget == upload && passed.addAndGet(length) > 500_000 && !broken.getAndSet(true)) {
                throw new IOException("reset");
            }
        });

        store.put("a", new byte[2 << 20]).join();

        assertThat(get("a", 0, Long.MAX_VALUE).join()).hasSize(2 << 20);
        assertThat(broken).isTrue();
    }
}
