package io.flotilla.broker.request.api.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import java.util.Optional;
import java.util.Set;

/**
 * Limits the length of config keys and values, since even a valid number can have any number of leading zeros. Checked
 * on the broker, so that oversized requests stay out of the Raft log and old commands replay unchanged.
 */
public final class ConfigLengths {
    public static final int CHARS_MAX = 256;

    /** For the values of {@link #LONG_KEYS}. */
    public static final int LIST_CHARS_MAX = 8_192;

    private static final Set<String> LONG_KEYS = Set.of(
            BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES.key(),
            TopicConfigKey.LEADER_REPLICATION_THROTTLED_REPLICAS.key(),
            TopicConfigKey.FOLLOWER_REPLICATION_THROTTLED_REPLICAS.key(),
            TopicConfigKey.RETENTION_SHARE_GROUPS.key());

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
                .filter(change -> !change.getKey().equals(DeadLetterPrincipal.KEY))
                .flatMap(change -> check(change.getKey(), change.getValue()).stream())
                .findFirst();
    }

    private static Optional<FlotillaError> check(String key, String value) {
        int max = key.equals(GroupConfigKey.SHARE_FILTER.key())
                ? RecordFilter.BYTES_MAX
                : LONG_KEYS.contains(key) ? LIST_CHARS_MAX : CHARS_MAX;
        return tooLong("a config key", key, CHARS_MAX).or(() -> tooLong("the value of '" + key + "'", value, max));
    }

    private static Optional<FlotillaError> tooLong(String subject, String text, int max) {
        return text.length() <= max
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_CONFIG,
                        subject + " has " + text.length() + " characters; use at most " + max));
    }
}
