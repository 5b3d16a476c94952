package io.flotilla.cli.cluster;

import static io.flotilla.model.security.QuotaKey.Type.MAX_CONNECTIONS;
import static io.flotilla.model.security.QuotaKey.Type.PRODUCER_BYTE_RATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.security.QuotaKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The entity options of configs name quotas as they do in kafka-configs.sh. */
class QuotaEntityTest {
    @Test
    void entityNamesAndDefaultsArePairedWithEntityTypesInOrder() {
        assertThat(parse("--entity-type clients --entity-default --entity-type users --entity-name alice"))
                .isEqualTo(new QuotaEntity("alice", QuotaKey.DEFAULT, ""));
        assertThat(parse("--entity-type users --entity-type clients --entity-name alice --entity-name app"))
                .isEqualTo(new QuotaEntity("alice", "app", ""));
    }

    @Test
    void entityTypeUsersWithoutANameMatchesAllUserQuotasButNoneWithAClientId() {
        QuotaEntity users = parse("--entity-type users");

        assertThat(users.matches(new QuotaKey("alice", "", MAX_CONNECTIONS))).isTrue();
        assertThat(users.matches(new QuotaKey("alice", "app", MAX_CONNECTIONS))).isFalse();
        assertThat(users.matches(new QuotaKey("", "app", MAX_CONNECTIONS))).isFalse();
    }

    @Test
    void aLimitMayBeWrittenAsKafkaPrintsIt() throws CommandFailure {
        assertThat(new QuotaEntity("a", "", "")
                        .changes(Map.of("producer_byte_rate", "1.0E7"), List.of("max_connections")))
                .isEqualTo(Map.of(
                        new QuotaKey("a", "", PRODUCER_BYTE_RATE), Optional.of(10_000_000L),
                        new QuotaKey("a", "", MAX_CONNECTIONS), Optional.empty()));
    }

    private static QuotaEntity parse(String arguments) {
        var command = new ConfigsCommand();
        new CommandLine(command)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .parseArgs(("--describe --bootstrap-server=unused " + arguments).split(" ", -1));
        return command.quotaEntity();
    }
}
