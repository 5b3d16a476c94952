package io.flotilla.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoredSettingsTest {
    private static final String NODE =
            "node.id=1\ncluster.id=shop\nlog.dirs=data\nprocess.roles=broker\ncontroller.quorum.bootstrap.servers=a:1";
    private static final String AUTHORIZER = "authorizer.class.name=" + BrokerConfigKey.AUTHORIZER + "\n";

    @TempDir
    Path folder;

    @Test
    void savesNoSecretPathOrAddress() {
        assertThat(Stream.of(ServerKey.values()).filter(key -> RestoredSettings.isSaved(key.key())))
                .noneMatch(ServerKey::isSecret)
                .extracting(ServerKey::key)
                .noneMatch(key ->
                        key.matches(".*(password|jaas|location|\\.url|\\.uri|endpoint|\\.dirs?|listeners?|servers).*"))
                .contains(
                        "log.retention.hours",
                        "log.cleanup.policy",
                        "offsets.retention.minutes",
                        "super.users",
                        "ssl.principal.mapping.rules",
                        "kv.max.bytes");
    }

    @Test
    void retentionInAnotherUnitIsNotOverridden() throws IOException {
        List<String> notes = new ArrayList<>();

        var missing = saved("log.retention.ms=1000\nnum.partitions=3")
                .missingIn(file("log.retention.hours=-1").load(), true, notes::add);

        assertThat(missing).containsOnlyKeys("num.partitions");
        assertThat(notes).singleElement().asString().contains("log.retention.hours=-1", "log.retention.ms=1000");
    }

    @Test
    void addedValuesKeepEveryCharacter() throws IOException {
        RestoredSettings saved = saved("authorizer.class.name=kafka.security.authorizer.AclAuthorizer"
                + "\nsuper.users=User:CN=J\\u00fcrgen\\\\, #1");
        NodeFile file = file("# no line end");

        NodeConfig restored = file.add(saved.missingIn(file.load(), true, note -> {}), "Restored");

        assertThat(RestoredSettings.toSave(restored)).isEqualTo(saved.saved().orElseThrow());
    }

    @Test
    void fileIsUnchangedIfTheResultIsInvalid() throws IOException {
        NodeFile file = file("broker.session.timeout.ms=1000");
        String before = Files.readString(file.path());

        assertThatThrownBy(() -> file.add(new TreeMap<>(Map.of("broker.heartbeat.interval.ms", "1000")), "Restored"))
                .hasMessageContaining("must be less than broker.session.timeout.ms");
        assertThat(file.path()).hasContent(before);
    }

    @Test
    void holdHasTheDefaultsThatDecideExpiry() throws IOException {
        MetadataImage held = saved("log.retention.hours=2").applyTo(MetadataImage.EMPTY);

        assertThat(ExpiryHold.of(held).orElseThrow().savedDefaults())
                .isEqualTo(Map.of("retention.ms", "7200000", "retention.bytes", "-1", "cleanup.policy", "delete"));
    }

    @Test
    void storedSettingsStayInTheMetadataAndTheFilesAreForgotten() throws IOException {
        MetadataImage image = storing(Map.of("log.retention.ms", "-1"));
        var settings = new RestoredSettings(
                saved("log.retention.hours=-1\nlog.cleaner.backoff.ms=9").saved(), image);

        MetadataImage restored = new RestoredSettings(Optional.empty(), image).applyTo(image);

        assertThat(settings.missingIn(file("").load(), true, note -> {})).containsOnlyKeys("log.cleaner.backoff.ms");
        assertThat(ClusterSettings.configured(restored)).isEqualTo(Map.of("log.retention.ms", "-1"));
        assertThat(StaticConfig.allIn(restored))
                .hasSize(2)
                .allMatch(file -> file.values().isEmpty());
        assertThat(ExpiryHold.of(restored).orElseThrow().savedDefaults())
                .isEqualTo(Map.of("retention.ms", "-1", "retention.bytes", "-1", "cleanup.policy", "delete"));
    }

    @Test
    void fileWithAnAuthorizerGetsTheStoredPermissionsThatItWouldDeny() throws IOException {
        Map<String, String> granted = Map.of("super.users", "User:ops", "allow.everyone.if.no.acl.found", "true");
        var settings = new RestoredSettings(saved("").saved(), storing(granted));

        assertThat(settings.missingIn(file(AUTHORIZER).load(), true, note -> {}))
                .isEqualTo(granted);
        assertThat(settings.missingIn(file(AUTHORIZER + "super.users=User:new").load(), true, note -> {}))
                .containsOnlyKeys("allow.everyone.if.no.acl.found");
        assertThat(settings.missingIn(file(AUTHORIZER).load(), false, note -> {}))
                .isEmpty();
        assertThat(settings.missingIn(file("").load(), true, note -> {})).isEmpty();
    }

    @Test
    void restoreGrantsOnlyWhatBothTheClusterAndTheSavedFileGranted() throws IOException {
        var stricterFile = new RestoredSettings(
                saved(AUTHORIZER + "super.users=User:ops;User:new").saved(),
                storing(Map.of("super.users", "User:ops;User:old", "allow.everyone.if.no.acl.found", "true")));
        var stricterCluster = new RestoredSettings(
                saved(AUTHORIZER + "super.users=User:ops\nallow.everyone.if.no.acl.found=true")
                        .saved(),
                storing(Map.of()));

        assertThat(stricterFile.missingIn(file(AUTHORIZER).load(), true, note -> {}))
                .isEqualTo(Map.of("super.users", "User:ops"));
        assertThat(stricterCluster.missingIn(file(AUTHORIZER).load(), true, note -> {}))
                .isEmpty();
    }

    @Test
    void insecureRestoreDropsTheStoredAuthorizer() {
        MetadataImage image =
                storing(Map.of("authorizer.class.name", BrokerConfigKey.AUTHORIZER, "num.partitions", "3"));

        assertThat(ClusterSettings.configured(RestoredSettings.withoutAclSettings(image)))
                .containsOnlyKeys("num.partitions");
    }

    /** The metadata of two nodes whose files agree on these values. */
    private static MetadataImage storing(Map<String, String> values) {
        BrokerConfigsImage configs = BrokerConfigsImage.EMPTY;
        for (var value : values.entrySet()) {
            configs = configs.with(BrokerConfigsImage.STATIC_CONTROLLER, value.getKey(), Optional.of(value.getValue()));
        }
        for (int node = 1; node <= 2; node++) {
            for (var entry :
                    new StaticConfig(node, true, true, values).entries().entrySet()) {
                configs = configs.with(BrokerConfigsImage.FILES, entry.getKey(), Optional.of(entry.getValue()));
            }
        }
        return MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.CLUSTER_SETTINGS)
                .withBrokerConfigs(configs);
    }

    private RestoredSettings saved(String lines) throws IOException {
        return new RestoredSettings(
                Optional.of(RestoredSettings.toSave(file(lines).load())), MetadataImage.EMPTY);
    }

    private NodeFile file(String lines) throws IOException {
        return new NodeFile(
                Files.writeString(folder.resolve("server.properties"), NODE + "\n" + lines), Map.of(), Map.of());
    }
}
