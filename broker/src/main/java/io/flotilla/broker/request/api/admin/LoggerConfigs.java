package io.flotilla.broker.request.api.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import io.flotilla.proto.v1.DescribeConfigsResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes and alters this broker's log levels (KIP-412). They are not stored. Thread-safe. */
record LoggerConfigs(int brokerId, LogLevels levels) {
    private static final List<String> LEVELS = List.of("FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE");

    static boolean handles(ConfigAlteration alteration) {
        return alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER;
    }

    DescribeConfigsResult.Builder describe(ConfigResource resource) {
        var result = DescribeConfigsResult.newBuilder();
        checkBroker(resource).map(Errors::toMessage).ifPresent(result::setError);
        if (!result.hasError()) {
            levels.all()
                    .forEach((logger, level) -> result.addEntriesBuilder()
                            .setKey(logger)
                            .setValue(level)
                            .setSource(ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER_LOGGER));
        }
        return result;
    }

    /** Applies the request's changes of log levels, and inserts their results among those of its other changes. */
    AlterConfigsResponse alter(AlterConfigsRequest request, AlterConfigsResponse others) {
        AlterConfigsResponse.Builder response = others.toBuilder();
        Map<String, String> known = levels.all();
        for (int i = 0; i < request.getAlterationsCount(); i++) {
            ConfigAlteration alteration = request.getAlterations(i);
            if (handles(alteration)) {
                var result = AlterConfigsResult.newBuilder().setResource(alteration.getResource());
                List<ConfigChange> changes = alteration.getChangesList();
                checkBroker(alteration.getResource())
                        .or(() -> changes.stream()
                                .flatMap(change -> check(change, known).stream())
                                .findFirst())
                        .map(Errors::toMessage)
                        .ifPresent(result::setError);
                if (!result.hasError() && !request.getValidateOnly()) {
                    changes.forEach(change -> levels.set(
                            change.getKey(), change.hasValue() ? Optional.of(change.getValue()) : Optional.empty()));
                }
                response.addResults(i, result);
            }
        }
        return response.build();
    }

    private Optional<FlotillaError> checkBroker(ConfigResource resource) {
        return resource.getName().equals(Integer.toString(brokerId))
                ? Optional.empty()
                : refused(
                        ErrorCode.INVALID_REQUEST,
                        "this is broker " + brokerId + "; send a request for log levels to the broker that it names");
    }

    private static Optional<FlotillaError> check(ConfigChange change, Map<String, String> known) {
        if (!known.containsKey(change.getKey())) {
            return refused(
                    ErrorCode.INVALID_CONFIG,
                    "there is no logger '" + change.getKey() + "'; use root, or a package or class under io.flotilla."
                            + " The levels of libraries are fixed, because they would log credentials");
        } else if (change.hasValue() && !LEVELS.contains(change.getValue())) {
            return refused(
                    ErrorCode.INVALID_CONFIG,
                    change.getKey() + "=" + change.getValue() + ": must be one of " + String.join(", ", LEVELS));
        }
        return !change.hasValue() && change.getKey().equals(LogLevels.ROOT)
                ? refused(ErrorCode.INVALID_REQUEST, "the level of root cannot be deleted; set root=INFO")
                : Optional.empty();
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
