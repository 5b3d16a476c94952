package io.flotilla.server.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.system.support.Minio;
import java.net.URI;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.LifecycleRule;

@Tag("slow")
class MinioBucketTest extends ObjectStoreContract {
    @RegisterExtension
    static final Minio MINIO = new Minio();

    private final String bucket = "records-" + UUID.randomUUID();

    @Override
    RemoteConfig config() {
        MINIO.client().createBucket(create -> create.bucket(bucket));
        return config(URI.create("s3://" + bucket + "/flotilla"), MINIO.endpoint());
    }

    @Test
    void missingBucketIsUnavailable() {
        try (var other = ObjectStoreClient.open(config(URI.create("s3://missing"), MINIO.endpoint()))) {
            assertFails(other.list("a/", ""), Kind.UNAVAILABLE, "NoSuchBucket");
        }
    }

    /** The rule is that of docs/operate/tiered-storage.md. */
    @Test
    void versionedBucketKeepsDeletedObjectsAndAcceptsTheRuleThatExpiresThem() {
        S3Client s3 = MINIO.client();
        s3.putBucketVersioning(put -> put.bucket(bucket)
                .versioningConfiguration(versions -> versions.status(BucketVersioningStatus.ENABLED)));
        LifecycleRule rule = LifecycleRule.builder()
                .id("flotilla")
                .status(ExpirationStatus.ENABLED)
                .filter(filter -> filter.prefix("flotilla/"))
                .noncurrentVersionExpiration(versions -> versions.noncurrentDays(7))
                .expiration(markers -> markers.expiredObjectDeleteMarker(true))
                .build();
        s3.putBucketLifecycleConfiguration(put -> put.bucket(bucket).lifecycleConfiguration(all -> all.rules(rule)));

        store.put("a/b/c", new byte[1]).join();
        store.delete("a/b/c").join();

        assertFails(get("a/b/c", 0, 1), Kind.NOT_FOUND, store.uri("a/b/c"));
        assertThat(store.list("a/", "").join()).isEmpty();
        var kept = s3.listObjectVersions(list -> list.bucket(bucket).prefix("flotilla/a/"));
        assertThat(kept.versions()).hasSize(1);
        assertThat(kept.deleteMarkers()).hasSize(1);
        assertThat(s3.getBucketLifecycleConfiguration(get -> get.bucket(bucket)).rules())
                .containsExactly(rule);
    }
}
