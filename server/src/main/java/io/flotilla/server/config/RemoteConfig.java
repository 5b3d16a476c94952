package io.flotilla.server.config;

import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.remote.store.ThrottledStore;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;

/**
 * The object store of tiering and backup.
 *
 * @param pathStyle whether requests to the endpoint have the bucket in their path, instead of in their host
 */
public record RemoteConfig(
        URI uri,
        Optional<URI> endpoint,
        Optional<String> region,
        RemoteSettings settings,
        boolean pathStyle,
        ThrottledStore.Rates uploadRates) {
    /** In path style, and without rate limits. */
    public RemoteConfig(URI uri, Optional<URI> endpoint, Optional<String> region, RemoteSettings settings) {
        this(uri, endpoint, region, settings, true, ThrottledStore.Rates.UNLIMITED);
    }

    static Optional<RemoteConfig> of(ServerProperties properties) {
        return given(properties, ServerKey.REMOTE_STORAGE_URI)
                .map(uri -> new RemoteConfig(
                        URI.create(uri),
                        given(properties, ServerKey.REMOTE_STORAGE_ENDPOINT).map(URI::create),
                        given(properties, ServerKey.REMOTE_STORAGE_REGION),
                        new RemoteSettings(
                                properties.number(ServerKey.REMOTE_STORAGE_OBJECT_BYTES),
                                properties.longNumber(ServerKey.REMOTE_LOG_MANAGER_TASK_INTERVAL_MS),
                                properties.longNumber(ServerKey.REMOTE_STORAGE_SWEEP_INTERVAL_MS),
                                properties.longNumber(ServerKey.REMOTE_STORAGE_CACHE_BYTES),
                                properties.longNumber(ServerKey.BACKUP_INTERVAL_MS),
                                properties.longNumber(ServerKey.BACKUP_RETENTION_MS),
                                new RemoteSettings.Scrub(
                                        properties.longNumber(ServerKey.REMOTE_STORAGE_SCRUB_BYTES_PER_SECOND),
                                        properties.longNumber(ServerKey.REMOTE_STORAGE_SCRUB_INTERVAL_MS))),
                        properties.flag(ServerKey.REMOTE_STORAGE_PATH_STYLE_ACCESS),
                        new ThrottledStore.Rates(
                                properties.longNumber(ServerKey.REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND),
                                properties.longNumber(ServerKey.BACKUP_UPLOAD_MAX_BYTES_PER_SECOND))));
    }

    private static Optional<String> given(ServerProperties properties, ServerKey key) {
        return Optional.of(properties.text(key)).filter(text -> !text.isEmpty());
    }

    /** Refuses a file that appears to configure a backup, but would take none. */
    static void check(ServerProperties properties, List<String> problems) {
        for (ServerKey key : List.of(ServerKey.REMOTE_STORAGE_ENDPOINT, ServerKey.BACKUP_INTERVAL_MS)) {
            if (properties.isGiven(key)
                    && properties.isValid(key)
                    && !properties.text(key).matches("0?")
                    && !properties.hasValue(ServerKey.REMOTE_STORAGE_URI)) {
                problems.add(key.key() + " needs remote.storage.uri");
            }
        }
    }

    static boolean mayHoldCredential(String address) {
        return address.matches("(?s).*\\?.*|(?!file:///).*@.*");
    }

    static Optional<String> uriDefect(String value) {
        return defect(
                value,
                "s3://\\w[\\w.-]+\\w(/(?!\\.\\.?(/|$))[\\w.=-]+)*/?|file:///(?!.*%00)[^#]+",
                "s3://BUCKET, s3://BUCKET/PREFIX (letters, digits and . _ - = /)"
                        + " or file:///DIRECTORY (%20 for a space)");
    }

    static Optional<String> endpointDefect(String value) {
        return defect(value, "https?://[^/#]+/?", "https://HOST[:PORT] or http://HOST[:PORT], without the bucket");
    }

    private static Optional<String> defect(String value, String pattern, String form) {
        if (mayHoldCredential(value)) {
            return Optional.of("must hold no credential or query; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        try {
            var uri = new URI(value);
            boolean badServer = value.startsWith("http") && (uri.getHost() == null || uri.getPort() > 65_535);
            boolean valid = value.isEmpty() || (value.length() <= 700 && value.matches(pattern) && !badServer);
            return valid ? Optional.empty() : Optional.of("must be " + form);
        } catch (URISyntaxException e) {
            return Optional.of("must be " + form);
        }
    }
}
