package io.flotilla.broker.request.api.admin;

import com.google.common.base.Ascii;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Rejects broker keys that are not dynamic, with a remedy for each that is dynamic in Kafka. Runs before a request is
 * audited or forwarded, because the value may be a password.
 */
final class StaticOnlyKeys {
    /** The first matching pattern applies. */
    private static final List<Map.Entry<String, String>> REMEDIES = List.of(
            Map.entry(
                    "(listener\\..*)?ssl\\.(keystore|truststore|key)\\..*",
                    "replace the store's file, which is reloaded when it changes"),
            Map.entry(
                    ".*max\\.connection.*",
                    "use max.connections or max.connections.per.ip, which cover all client listeners"),
            Map.entry("log\\.(retention|roll)\\.(hours|minutes)", "use log.retention.ms or log.roll.ms"),
            Map.entry("log\\.flush\\..*", "a topic's durability decides when records are fsynced"),
            Map.entry(
                    "(remote|log\\.local)\\..*|.*\\.tiered\\..*",
                    "set remote.storage.uri in server.properties, and local retention on each topic"),
            Map.entry(
                    "log\\.(index\\..*|preallocate|roll\\.jitter\\..*)|.*\\.(buffer|assignment)\\..*",
                    "it tunes Kafka's implementation, and has no counterpart; leave it out"),
            Map.entry("metric\\.reporters|config\\.providers|.*\\.class", "Flotilla loads no plug-ins"),
            Map.entry("transaction\\.partition\\.verification\\.enable", "partitions are always verified"),
            Map.entry("group\\.streams\\..*", GroupConfigKey.NO_STREAMS_PROTOCOL),
            Map.entry(
                    "num\\..*|background\\.threads|listener.*|(ssl|sasl)\\..*",
                    "if 'flotilla config keys' lists it, set it in server.properties and restart the broker"));

    private StaticOnlyKeys() {}

    static Optional<FlotillaError> check(ConfigAlteration alteration) {
        if (alteration.getResource().getType() != ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER) {
            return Optional.empty();
        }
        return alteration.getChangesList().stream()
                .map(ConfigChange::getKey)
                .filter(key -> BrokerConfigKey.named(key).isEmpty())
                .findFirst()
                .flatMap(key -> refusal(Ascii.truncate(key, ConfigLengths.CHARS_MAX, "...")))
                .map(message -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, message));
    }

    private static Optional<String> refusal(String key) {
        return REMEDIES.stream()
                .filter(remedy -> key.matches(remedy.getKey()))
                .findFirst()
                .map(remedy -> "broker config '" + key + "' cannot be updated dynamically: " + remedy.getValue())
                .or(() -> BrokerConfigKey.validateKey(BrokerConfigsImage.ALL, key));
    }
}
