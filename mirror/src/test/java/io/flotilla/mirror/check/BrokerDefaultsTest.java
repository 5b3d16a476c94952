package io.flotilla.mirror.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.mirror.compare.Findings;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerDefaultsTest {
    private static final Map<String, String> HERE = Map.of(
            "num.partitions",
            "3",
            "message.max.bytes",
            "1000",
            "group.min.session.timeout.ms",
            "6000",
            "log.cleanup.policy",
            "compact,delete",
            "log.retention.ms",
            "",
            "log.retention.hours",
            "1",
            "log.segment.bytes",
            "5",
            "log.message.timestamp.after.max.ms",
            "9",
            "num.io.threads",
            "2");

    @Test
    void reportsThatTheSourceConvertsRecordsForOldConsumers() {
        var findings = new Findings();
        var entry = new ConfigEntry("log.message.downconversion.enable", "true");

        BrokerDefaults.compare(new Config(List.of(entry)), HERE, findings);

        assertThat(findings.list()).singleElement().asString().contains("before Kafka 0.11");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            num.partitions               | 1               | DEFAULT        | num.partitions=1: it is 3
            num.partitions               | 3               | STATIC_BROKER  |
            message.max.bytes            | 1001            | STATIC_BROKER  | message.max.bytes=1001: it is 1000
            message.max.bytes            | 999             | STATIC_BROKER  |
            group.min.session.timeout.ms | 1               | STATIC_BROKER  | group.min.session.timeout.ms=1: it is 6000
            group.min.session.timeout.ms | 7000            | STATIC_BROKER  |
            log.cleanup.policy           | delete, compact | STATIC_BROKER  |
            log.retention.minutes        | 60              | STATIC_BROKER  |
            log.retention.hours          | -1              | STATIC_BROKER  | log.retention.ms=-1: it is 3600000
            num.io.threads               | 8               | STATIC_BROKER  |
            num.io.threads               | 8               | DYNAMIC_BROKER | num.io.threads=8: it is 2
            background.threads           | 8               | DYNAMIC_BROKER | background.threads=8: it is not set
            log.segment.bytes            | 8               | DEFAULT        | log.segment.bytes=8: it is 5
            log.message.timestamp.after.max.ms | 1 | DEFAULT | log.message.timestamp.after.max.ms=1: it is 9
            ssl.key.password             | secret          | DYNAMIC_BROKER |
            """)
    void reportsOnlyTheDifferencesThatMatter(String key, String value, String source, String expected) {
        var entry = new ConfigEntry(
                key,
                value,
                ConfigSource.valueOf(source + "_CONFIG"),
                key.endsWith("password"),
                false,
                List.of(),
                null,
                null);
        var findings = new Findings();

        BrokerDefaults.compare(new Config(List.of(entry)), HERE, findings);

        assertThat(findings.list())
                .extracting(finding -> finding.getResource() + ": " + finding.getProblem())
                .isEqualTo(Stream.ofNullable(expected)
                        .map("broker config %s here"::formatted)
                        .toList());
    }
}
