package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.routing.Backoff;
import io.flotilla.client.internal.transaction.TransactionSettings;
import io.flotilla.model.id.Endpoint;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConfigTest {
    /** Defaults that differ from Kafka's: shorter backoffs, no broker list, SCRAM, and read_committed. */
    private static final Set<String> UNLIKE_KAFKA = Set.of(
            "retry.backoff.ms",
            "retry.backoff.max.ms",
            "reconnect.backoff.ms",
            "bootstrap.servers",
            "sasl.mechanism",
            "isolation.level");

    private static ProducerConfig producer(String... settings) {
        return ProducerConfig.of(config(settings));
    }

    private static Map<String, String> config(String... settings) {
        Map<String, String> config = new HashMap<>(Map.of("bootstrap.servers", "a:1"));
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        return config;
    }

    @Test
    void invalidBackoffIsRejectedBeforeAClientUsesIt() {
        assertThatThrownBy(() -> new Backoff.Limits(200, 20))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("invalid backoff: initial 200 ms, maximum 20 ms");
    }

    @Test
    void producerDefaultsMatchKafka() {
        assertKafkas(ProducerConfig.defaults(), org.apache.kafka.clients.producer.ProducerConfig.configDef());
    }

    @Test
    void consumerDefaultsMatchKafka() {
        assertKafkas(ConsumerConfig.defaults(), org.apache.kafka.clients.consumer.ConsumerConfig.configDef());
    }

    @Test
    void adminDefaultsMatchKafka() {
        assertKafkas(AdminConfig.defaults(), org.apache.kafka.clients.admin.AdminClientConfig.configDef());
    }

    private static void assertKafkas(Map<String, String> ours, ConfigDef kafkas) {
        ours.forEach((name, value) -> {
            assertThat(kafkas.configKeys()).containsKey(name);
            if (!UNLIKE_KAFKA.contains(name)) {
                assertThat(value).as(name).isEqualTo(text(kafkas.defaultValues().get(name)));
            }
        });
    }

    /** Formats a default as in a properties file; null and an empty list become the empty string. */
    private static String text(@Nullable Object kafkas) {
        if (kafkas instanceof Class<?> type) {
            return type.getName();
        }
        if (kafkas instanceof List<?> list) {
            return list.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        return kafkas == null ? "" : String.valueOf(kafkas);
    }

    @Test
    void readsProperties() {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", "one:9092, two:9102");
        properties.put("linger.ms", 7);
        ProducerConfig config = ProducerConfig.of(properties);
        assertThat(config.client().bootstrap())
                .isEqualTo(List.of(new Endpoint("one", 9092), new Endpoint("two", 9102)));
        assertThat(config.settings().batching().lingerMs()).isEqualTo(7);
    }

    @Test
    void unknownKeyIsRejectedWithSuggestion() {
        assertThatThrownBy(() -> producer("liner.ms", "5"))
                .hasMessage("unknown configuration 'liner.ms'; did you mean 'linger.ms'?");
        assertThatThrownBy(() -> ConsumerConfig.of(config("auto.offset.rest", "none")))
                .hasMessageContaining("did you mean 'auto.offset.reset'?");
    }

    @Test
    void invalidValueIsRejectedWithValidValues() {
        assertThatThrownBy(() -> producer("linger.ms", "soon")).hasMessage("linger.ms=soon is not an integer");
        assertThatThrownBy(() -> producer("linger.ms", "-1")).hasMessageContaining("linger.ms=-1 is not in 0..");
        assertThatThrownBy(() -> producer("compression.type", "zst"))
                .hasMessageContaining("none, gzip, snappy, lz4, zstd")
                .hasMessageContaining("did you mean 'zstd'?");
        assertThatThrownBy(() -> producer("bootstrap.servers", "nowhere"))
                .hasMessageContaining("bootstrap.servers: 'nowhere' is not host:port");
        assertThatThrownBy(() -> ProducerConfig.of(Map.of())).hasMessageContaining("bootstrap.servers is missing");
    }

    @Test
    void transactionalIdRequiresIdempotence() {
        assertThat(producer().transactions()).isEmpty();
        assertThat(producer("transactional.id", "t").transactions()).contains(new TransactionSettings("t", 60_000));
        assertThatThrownBy(() -> producer("transactional.id", "t", "acks", "1"))
                .hasMessageContaining("transactional.id needs enable.idempotence=true, acks=all");
        assertThatThrownBy(() -> producer("transactional.id", "")).hasMessageContaining("transactional.id is empty");
        assertThatThrownBy(() -> producer("transaction.timeout.ms", "0")).hasMessageContaining("is not in 1..");
    }

    @Test
    void isolationLevelIsReadCommittedUnlessSet() {
        assertThat(ConsumerConfig.of(config()).readCommitted()).isTrue();
        assertThat(ConsumerConfig.of(config("isolation.level", "read_uncommitted"))
                        .readCommitted())
                .isFalse();
        assertThatThrownBy(() -> ConsumerConfig.of(config("isolation.level", "read_commited")))
                .hasMessageContaining("did you mean 'read_committed'?");
    }

    @Test
    void groupFeaturesRequireGroupId() {
        assertThat(ConsumerConfig.of(config()).group()).isEmpty();
        assertThatThrownBy(() -> ConsumerConfig.of(config("enable.auto.commit", "true")))
                .hasMessageContaining("needs group.id");
        assertThatThrownBy(() -> ConsumerConfig.of(config("group.instance.id", "till-1")))
                .hasMessageContaining("needs group.id");
        assertThatThrownBy(() -> ConsumerConfig.of(config("group.id", "g", "group.remote.assignor", "rang")))
                .hasMessageContaining("did you mean 'range'?");
        assertThat(ConsumerConfig.of(config("group.id", "g"))
                        .group()
                        .orElseThrow()
                        .autoCommitMs())
                .contains(5_000L);
    }

    @Test
    void idempotenceIsEnabledUnlessAnotherConfigConflicts() {
        assertThat(producer().settings().delivery().idempotent()).isTrue();
        assertThat(producer().settings().delivery().acks()).isEqualTo(Acks.ALL);
        assertThat(producer("acks", "1").settings().delivery().idempotent()).isFalse();
        assertThat(producer("max.in.flight.requests.per.connection", "6")
                        .settings()
                        .delivery()
                        .idempotent())
                .isFalse();
        assertThat(producer("enable.idempotence", "false").settings().delivery().idempotent())
                .isFalse();
    }

    @Test
    void explicitIdempotenceWithConflictingConfigIsRejected() {
        assertThatThrownBy(() -> producer("acks", "1", "enable.idempotence", "true"))
                .hasMessageContaining("acks=all");
    }

    @Test
    void deliveryTimeoutBelowLingerPlusRequestTimeoutIsRejected() {
        assertThatThrownBy(() -> producer("delivery.timeout.ms", "1000"))
                .hasMessageContaining("linger.ms + request.timeout.ms = 30005");
    }

    private static List<Function<Map<?, ?>, ClientConfig>> parsers() {
        return List.of(
                given -> ProducerConfig.of(given).client(),
                given -> ConsumerConfig.of(given).client(),
                given -> AdminConfig.of(given).client());
    }

    @Test
    void plaintextIsTheDefaultSecurityProtocol() {
        for (var parser : parsers()) {
            assertThat(parser.apply(config("security.protocol", "PLAINTEXT")))
                    .isEqualTo(parser.apply(config("security.protocol", "plaintext")))
                    .isEqualTo(parser.apply(config()));
            assertThat(parser.apply(config("security.protocol", "SSL"))).isNotEqualTo(parser.apply(config()));
        }
    }

    @Test
    void aNullValueIsUnset() {
        assertThat(ConsumerConfig.of(config("group.id", null, "enable.auto.commit", "false"))
                        .group())
                .isEmpty();
        assertThat(producer("acks", "1", "enable.idempotence", null)).isEqualTo(producer("acks", "1"));
        for (var parser : parsers()) {
            assertThat(parser.apply(config("client.id", null, "request.timeout.ms", null)))
                    .isEqualTo(parser.apply(config()));
            assertThatThrownBy(() -> parser.apply(config("bootstrap.servers", null)))
                    .hasMessageContaining("bootstrap.servers is missing");
        }
    }

    @Test
    void aListIsAcceptedInAMapAndInProperties() {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", List.of("a:1", "b:2"));
        for (var parser : parsers()) {
            assertThat(parser.apply(properties))
                    .isEqualTo(parser.apply(Map.copyOf(properties)))
                    .isEqualTo(parser.apply(config("bootstrap.servers", "a:1,b:2")));
            assertThatThrownBy(() -> parser.apply(Map.of("bootstrap.servers", Arrays.asList("a:1", null))))
                    .hasMessageContaining("bootstrap.servers contains null");
        }
    }

    @Test
    void inheritedDefaultsOfAPropertiesObjectAreRead() {
        Properties defaults = new Properties();
        defaults.putAll(config("linger.ms", "1", "user.home", "/home/app"));
        Properties properties = new Properties(defaults);
        properties.put("linger.ms", 7);

        assertThat(ProducerConfig.of(properties)).isEqualTo(producer("linger.ms", "7"));
    }
}
