package io.flotilla.server.remote;

import com.google.common.base.Throwables;
import com.google.common.primitives.Ints;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.FunctionalUtils;
import software.amazon.awssdk.utils.Md5Utils;

/** A prefix in a bucket of S3, or of a compatible store. */
final class S3Bucket implements Bucket {
    private final RemoteConfig config;
    private final S3HttpClient http;
    private final String bucket;
    private final String prefix;
    private volatile @Nullable S3Client client;

    /** The store has ignored or refused a CRC32C, which takes far less CPU. */
    private volatile boolean needsMd5;

    S3Bucket(RemoteConfig config, ScheduledExecutorService timer, int timeoutMs) {
        this.config = config;
        this.http = new S3HttpClient(config.endpoint().map(URI::getScheme), timer, timeoutMs);
        this.bucket = config.uri().getAuthority();
        this.prefix = config.uri().getPath().replaceFirst("/?$", "/").substring(1);
    }

    /** Built on first use, because finding the region may block or fail. */
    private synchronized S3Client client() {
        S3Client built = client;
        if (built == null) {
            var builder = S3Client.builder()
                    .httpClient(http)
                    .credentialsProvider(DefaultCredentialsProvider.builder().build())
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                    .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                    .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                    .overrideConfiguration(calls -> calls.retryStrategy(AwsRetryStrategy.doNotRetry()));
            // For http the SDK would compute each upload's SHA-256 too. S3HttpClient restores the scheme.
            config.endpoint()
                    .ifPresent(endpoint -> builder.endpointOverride(
                                    URI.create(endpoint.toString().replaceFirst("^http:(.*?)(:80)?/?$", "https:$1")))
                            .forcePathStyle(config.pathStyle())
                            .region(localRegion()));
            config.region().map(Region::of).ifPresent(builder::region);
            built = builder.build();
            client = built;
        }
        return built;
    }

    /** Unlike the SDK's default chain, it does not ask the instance metadata service. */
    private static Region localRegion() {
        return new AwsRegionProviderChain(
                        new SystemSettingsRegionProvider(), new AwsProfileRegionProvider(), () -> Region.US_EAST_1)
                .getRegion();
    }

    @Override
    public void put(String key, long sizeBytes, ObjectStore.Content content) throws IOException {
        var body = RequestBody.fromContentProvider(
                () -> FunctionalUtils.invokeSafely(content::open), sizeBytes, "application/octet-stream");
        call(s3 -> {
            if (needsMd5 || !putWithCrc(s3, key, content, body)) {
                String md5 = Md5Utils.md5AsBase64(content.open());
                s3.putObject(put -> put.bucket(bucket).key(prefix + key).contentMD5(md5), body);
                needsMd5 = true;
            }
            return true;
        });
    }

    /** Returns whether the object is known to be intact: the store has confirmed the checksum, or TLS carried it. */
    private boolean putWithCrc(S3Client s3, String key, ObjectStore.Content content, RequestBody body)
            throws IOException {
        var crc = new CRC32C();
        Bucket.copy(content, crc::update);
        String sum = Base64.getEncoder().encodeToString(Ints.toByteArray((int) crc.getValue()));
        try {
            var response =
                    s3.putObject(put -> put.bucket(bucket).key(prefix + key).checksumCRC32C(sum), body);
            return sum.equals(response.checksumCRC32C())
                    || config.endpoint()
                            .filter(url -> url.getScheme().equals("https"))
                            .isPresent();
        } catch (S3Exception e) {
            if (e.statusCode() == 501 || (e.statusCode() == 400 && !isTransient(e))) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public Optional<Body> get(String key, long position, long length) throws IOException {
        String range = "bytes=" + position + "-"
                + (length < Long.MAX_VALUE - position ? position + Math.max(0, length - 1) : "");
        return call(s3 -> {
            try {
                var bytes =
                        s3.getObject(get -> get.bucket(bucket).key(prefix + key).range(range));
                if (bytes.response().contentLength() == null
                        || (position > 0 && bytes.response().contentRange() == null)) {
                    bytes.close();
                    throw new RefusedException("the response lacks Content-Length or Content-Range");
                }
                return Optional.of(new Body(bytes, bytes.response().contentLength()));
            } catch (NoSuchKeyException e) {
                return Optional.empty();
            } catch (S3Exception e) {
                if (e.statusCode() == 416) { // the range starts past the end
                    return Optional.of(new Body(InputStream.nullInputStream(), 0));
                }
                throw e;
            }
        });
    }

    /** S3 may return a short page that is not the last. Consoles store a folder as an object that ends with a slash. */
    @Override
    public List<ObjectStore.Entry> list(String folder, String startAfter) throws IOException {
        return call(s3 -> s3
                .listObjectsV2Paginator(list -> list.bucket(bucket)
                        .prefix(prefix + folder)
                        .maxKeys(ObjectStore.PAGE_ENTRIES)
                        .startAfter(startAfter.isEmpty() ? null : prefix + startAfter))
                .contents()
                .stream()
                .filter(object -> !object.key().endsWith("/"))
                .limit(ObjectStore.PAGE_ENTRIES)
                .map(object -> new ObjectStore.Entry(object.key().substring(prefix.length()), object.size()))
                .toList());
    }

    @Override
    public List<String> listFolders(String folder) throws IOException {
        String parent = prefix + folder;
        return call(
                s3 -> s3
                        .listObjectsV2Paginator(
                                list -> list.bucket(bucket).prefix(parent).delimiter("/"))
                        .commonPrefixes()
                        .stream()
                        .map(child -> child.prefix().substring(parent.length()).replace("/", ""))
                        .sorted()
                        .toList());
    }

    @Override
    public void delete(String key) throws IOException {
        call(s3 -> {
            try {
                s3.deleteObject(delete -> delete.bucket(bucket).key(prefix + key));
                return true;
            } catch (NoSuchKeyException e) { // not from S3, but from some compatible stores
                return false;
            }
        });
    }

    @Override
    public void close() {
        Optional.ofNullable(client).ifPresent(S3Client::close);
    }

    private interface Call<T> {
        T run(S3Client s3) throws IOException;
    }

    private <T> T call(Call<T> call) throws IOException {
        try {
            return call.run(client());
        } catch (S3Exception e) {
            var details = e.awsErrorDetails();
            String reason = ErrorMessages.excerpt("HTTP " + e.statusCode()
                    + (details.errorCode() == null ? "" : " " + details.errorCode() + ": " + details.errorMessage()));
            if (isTransient(e)) {
                throw new BusyException(reason);
            }
            throw switch (e.statusCode()) {
                case 301 -> new RefusedException(reason + "; check remote.storage.region");
                case 401, 403 -> new DeniedException(reason + "; check the credentials and their permissions");
                default -> new RefusedException(reason);
            };
        } catch (SdkException | UncheckedIOException e) {
            Throwable cause = Throwables.getRootCause(e);
            throw new IOException(
                    ErrorMessages.excerpt(cause.getClass().getSimpleName() + ": " + cause.getMessage()), e);
        }
    }

    private static boolean isTransient(S3Exception e) {
        return (e.statusCode() >= 500 && e.statusCode() != 501)
                || e.isThrottlingException()
                || String.valueOf(e.awsErrorDetails().errorCode()).matches("RequestTimeout|BadDigest|IncompleteBody");
    }
}
