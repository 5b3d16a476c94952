package io.flotilla.broker.api.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import java.util.Optional;

/**
 * Limits the length of config keys and values; a number padded with zeros is valid at any length. Checked before a
 * request becomes a command, so that it stays out of the Raft log and stored commands replay unchanged. Stateless.
 */
public final class ConfigLengths {
    public static final int CHARS_MAX = 256;

    private ConfigLengths() {}

    static Optional<FlotillaError> check(CreateTopicsRequest request) {
        return request.getTopicsList().stream()
                .flatMap(topic -> topic.getConfigsMap().entrySet().stream())
                .flatMap(config -> check(config.getKey(), config.getValue()).stream())
                .findFirst();
    }

    static Optional<FlotillaError> check(AlterConfigsRequest request) {
        return request.getAlterationsList().stream()
                .flatMap(alteration -> alteration.getChangesList().stream())
                .flatMap(change -> check(change.getKey(), change.getValue()).stream())
                .findFirst();
    }

    private static Optional<FlotillaError> check(String key, String value) {
        return tooLong("a config key", key).or(() -> tooLong("the value of '" + key + "'", value));
    }

    private static Optional<FlotillaError> tooLong(String subject, String text) {
        return text.length() <= CHARS_MAX
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_CONFIG,
                        subject + " has " + text.length() + " characters; use at most " + CHARS_MAX));
    }
}
