package io.flotilla.cli;

import io.flotilla.client.AdminConfig;
import io.flotilla.client.ConsumerConfig;
import io.flotilla.client.ProducerConfig;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ConfigDescriptions;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.ValidValues;
import io.flotilla.server.config.ServerKey;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates docs/reference/configuration.md. It fails for a key that has no description. */
final class ConfigReference {
    private static final String PAGE = """
            # Configuration reference

            ```sh
            flotilla config check server.properties
            ```

            ## Server keys

            A node reads these from [server.properties](input-files.md#properties) at startup. An environment variable
            such as `FLOTILLA_LOG_DIRS` overrides its key, here `log.dirs`.

            A `node` key applies to the node that reads it. A `cluster` key has one value for the whole cluster, which
            [the quorum holds](../operate/cluster-settings.md).

            | Key | Default | Scope | Description |
            |---|---|---|---|
            %s
            ## Dynamic broker keys

            [Change these](../operate/operations.md#changing-configs) with `flotilla configs`, without a restart.

            | Key | Default | Set for | Description |
            |---|---|---|---|
            %s
            Every `cluster` key can also be set for all brokers. These server keys can be set for one broker or all:
            %s.

            ## Topic keys

            | Key | Default | Valid values | Server key for the default | Description |
            |---|---|---|---|---|
            %s
            ## Group keys

            [Change these](../operate/operations.md#changing-configs) with `flotilla configs --entity-type groups`.

            | Key | Default | Valid values | Description |
            |---|---|---|---|
            %s
            ## Client keys

            The keys have Kafka's meanings, with [few differences](../start/differences-from-kafka.md#java-client).
            Each column gives a client's default; a blank cell means that it rejects the key.
            `bootstrap.servers` is required.

            | Key | Producer | Consumer | Admin |
            |---|---|---|---|
            %s""";

    private ConfigReference() {}

    static String render() {
        return PAGE.formatted(
                rows(Stream.of(ServerKey.values()).map(ConfigReference::serverRow)),
                rows(Stream.of(BrokerConfigKey.values())
                        .filter(key -> !key.overridesServerKey())
                        .map(ConfigReference::brokerRow)),
                Stream.of(BrokerConfigKey.values())
                        .filter(BrokerConfigKey::overridesServerKey)
                        .filter(key -> BrokerConfigKey.validateKey(0, key.key()).isEmpty())
                        .map(key -> code(key.key()))
                        .collect(Collectors.joining(",\n")),
                rows(Stream.of(TopicConfigKey.values()).map(ConfigReference::topicRow)),
                rows(Stream.of(GroupConfigKey.values()).map(ConfigReference::groupRow)),
                rows(clientRows()));
    }

    private static List<String> serverRow(ServerKey key) {
        return List.of(
                code(key.key()),
                key.defaultValue().map(value -> brokerDefault(key.key(), value)).orElse("required"),
                key.scope().name().toLowerCase(Locale.ROOT),
                key.documentation());
    }

    private static List<String> brokerRow(BrokerConfigKey key) {
        boolean perBrokerOnly =
                BrokerConfigKey.validateKey(BrokerConfigsImage.ALL, key.key()).isPresent();
        String scope = BrokerConfigKey.validateKey(0, key.key()).isPresent()
                ? "all brokers"
                : perBrokerOnly ? "one broker" : "one or all";
        String description =
                ConfigDescriptions.of(key).orElseThrow(() -> new IllegalArgumentException(key + " has no description"));
        return List.of(code(key.key()), brokerDefault(key.key(), key.defaultValue()), scope, description);
    }

    private static String brokerDefault(String key, String value) {
        return key.equals(BrokerConfigKey.MAX_BROKER_PARTITIONS.key())
                ? "[follows the heap](limits.md#stored-state), at least " + code(value)
                : code(value);
    }

    private static List<String> groupRow(GroupConfigKey key) {
        return List.of(code(key.key()), code(key.defaultValue()), describe(key.validValues()), key.documentation());
    }

    private static String describe(ValidValues values) {
        return values.description().replaceFirst("^a (whole )?number ", "");
    }

    private static List<String> topicRow(TopicConfigKey key) {
        String valid = describe(key.validValues());
        String serverKey = Stream.of(BrokerConfigKey.values())
                .filter(other -> other.topicKey().equals(Optional.of(key))
                        || (other == BrokerConfigKey.LOG_DURABILITY && key == TopicConfigKey.DURABILITY))
                .map(other -> code(other.key()))
                .collect(Collectors.joining());
        return List.of(code(key.key()), code(key.defaultValue()), valid, serverKey, ConfigDescriptions.of(key));
    }

    private static Stream<List<String>> clientRows() {
        List<Map<String, String>> clients =
                List.of(ProducerConfig.defaults(), ConsumerConfig.defaults(), AdminConfig.defaults());
        return clients.stream()
                .flatMap(defaults -> defaults.keySet().stream())
                .distinct()
                .sorted()
                .map(key -> {
                    Stream<String> cells =
                            clients.stream().map(client -> client.containsKey(key) ? code(client.get(key)) : "");
                    return Stream.concat(Stream.of(code(key)), cells).toList();
                });
    }

    private static String rows(Stream<List<String>> rows) {
        return rows.map(cells -> "| " + String.join(" | ", cells) + " |\n").collect(Collectors.joining());
    }

    private static String code(String value) {
        return value.isEmpty() ? "unset" : "`" + value + "`";
    }
}
