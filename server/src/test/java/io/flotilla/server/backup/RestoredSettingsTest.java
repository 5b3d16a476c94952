package io.flotilla.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.MetadataImage;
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

        assertThatThrownBy(() -> file.add(new TreeMap<>(Map.of("broker.heartbeat.interval.ms", "900")), "Restored"))
                .hasMessageContaining("at most half");
        assertThat(file.path()).hasContent(before);
    }

    @Test
    void holdHasTheDefaultsThatDecideExpiry() throws IOException {
        MetadataImage held = saved("log.retention.hours=2").applyTo(MetadataImage.EMPTY);

        assertThat(ExpiryHold.of(held).orElseThrow().savedDefaults())
                .isEqualTo(Map.of("retention.ms", "7200000", "retention.bytes", "-1", "cleanup.policy", "delete"));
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
