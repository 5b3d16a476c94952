package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RemoteConfigTest {
    private static NodeConfig config(Map<String, String> more) throws ConfigException {
        Map<String, String> keys = new TreeMap<>(more);
        keys.putAll(Map.of(
                "node.id",
                "1",
                "cluster.id",
                "test",
                "process.roles",
                "broker",
                "log.dirs",
                "data",
                "controller.quorum.bootstrap.servers",
                "127.0.0.1:9093"));
        return NodeConfig.of("test", ServerProperties.of("test", keys, Map.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://bucket", "s3://my.bucket/", "s3://my_bucket/a/b=1/", "file:///mnt/a%20b@2"})
    void uriAloneEnablesBackups(String uri) throws ConfigException {
        RemoteConfig remote = config(Map.of("remote.storage.uri", uri)).remote().orElseThrow();

        assertThat(remote.uri()).hasToString(uri);
        assertThat(remote.settings().backupIntervalMs()).isEqualTo(60_000);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/mnt/a",
                "file://mnt/a",
                "file:///a b",
                "file:///%00",
                "gs://bucket",
                "s3://",
                "s3://host:9000/a",
                "s3://bucket/../a",
                "s3://bucket//a"
            })
    void invalidUriIsRefusedWithTheValidForms(String uri) {
        assertThatThrownBy(() -> config(Map.of("remote.storage.uri", uri)))
                .hasMessageContainingAll("remote.storage.uri=" + uri, "s3://BUCKET/PREFIX", "file:///DIRECTORY");
    }

    @ParameterizedTest
    @ValueSource(strings = {"host:9000", "http://host/bucket", "http://host:99999", "https://"})
    void invalidEndpointIsRefused(String endpoint) {
        assertThatThrownBy(
                        () -> config(Map.of("remote.storage.uri", "s3://bucket", "remote.storage.endpoint", endpoint)))
                .hasMessageContainingAll(endpoint, "https://HOST[:PORT]");
    }

    @ParameterizedTest
    @CsvSource({"uri,s3://key:top/secret@bucket", "uri,s3://bucket?key=secret", "endpoint,https://key:secret@host"})
    void credentialIsRefusedAndNotShown(String key, String value) {
        assertThatThrownBy(() -> config(Map.of("remote.storage." + key, value)))
                .hasMessageContaining("AWS_ACCESS_KEY_ID")
                .hasMessageNotContaining("secret");
    }

    @Test
    void backupIntervalNeedsAStore() throws ConfigException {
        assertThatThrownBy(() -> config(Map.of("backup.interval.ms", "1000")))
                .hasMessageContaining("backup.interval.ms needs remote.storage.uri");
        assertThat(config(Map.of("backup.interval.ms", "0")).remote()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rsm.config.storage.s3.region", "rlmm.config.remote.log.metadata.topic.num.partitions"})
    void keyOfAPluginIsIgnored(String key) throws ConfigException {
        assertThat(config(Map.of(key, "1")).remote()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rsm.config.encryption.enabled", "rsm.config.s3.sse.kms.key.id"})
    void encryptionByAPluginIsRefused(String key) {
        assertThatThrownBy(() -> config(Map.of(key, "true")))
                .hasMessageContainingAll(key, "remote.storage.uri", "does not encrypt");
    }

    @Test
    void migrationNamesWhatReplacesKafkasKeys(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("server.properties"), """
                broker.id=1
                listeners=PLAINTEXT://127.0.0.1:9092
                log.dirs=data
                remote.log.storage.system.enable=true
                remote.log.manager.task.interval.ms=5000
                log.local.retention.ms=1000
                rsm.config.s3.bucket.name=history
                """);

        assertThat(ConfigMigration.migrate(file, ""))
                .contains(
                        "warning: removed remote.log.storage.system.enable: remote.storage.uri enables",
                        "warning: removed rsm.config.s3.bucket.name: remote.storage.uri enables",
                        "\nlog.local.retention.ms=1000\n",
                        "\nremote.log.manager.task.interval.ms=5000\n");
    }
}
