package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.model.error.ErrorCode.INVALID_GROUP_ID;
import static io.flotilla.model.error.ErrorCode.INVALID_REGULAR_EXPRESSION;
import static io.flotilla.model.error.ErrorCode.INVALID_REQUEST;
import static io.flotilla.model.error.ErrorCode.INVALID_SESSION_TIMEOUT;
import static io.flotilla.model.error.ErrorCode.INVALID_TOPIC_EXCEPTION;
import static io.flotilla.model.error.ErrorCode.UNSUPPORTED_ASSIGNOR;

import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.GroupConfigKey;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Collectors;

/** The request checks that do not depend on group state. Each returns the violation, if any. Stateless. */
public final class GroupRequestValidation {
    static final int GROUP_BYTES_MAX = GroupConfigKey.GROUP_BYTES_MAX;

    /** The longest string in Kafka's protocol. Long ids are charged to the group quota. */
    private static final int ID_BYTES_MAX = Short.MAX_VALUE;

    /** A member, with its subscription, must fit in one record. */
    private static final int SUBSCRIPTION_BYTES_MAX = 1 << 20;

    private static final int REGEX_BYTES_MAX = 8_192;

    private GroupRequestValidation() {}

    public static Optional<FlotillaError> group(String group) {
        return group(group, false);
    }

    /** @param mayBeEmpty accepts the empty group id, under which older Kafka clients commit offsets by default */
    public static Optional<FlotillaError> group(String group, boolean mayBeEmpty) {
        return length("the group id", group, mayBeEmpty ? 0 : 1, GROUP_BYTES_MAX)
                .map(defect -> error(INVALID_GROUP_ID, defect));
    }

    static Optional<FlotillaError> join(JoinParams join, GroupContext context) {
        return member(join, context)
                .or(() -> sessionTimeout(join.sessionTimeoutMs(), context.settings()))
                .or(() -> subscription(join.subscription()));
    }

    /** Checks a join except for its session timeout and subscription. */
    static Optional<FlotillaError> member(JoinParams join, GroupContext context) {
        return group(join.group())
                .or(() -> request(length("the member id", join.memberId(), 1, ID_BYTES_MAX)))
                .or(() -> request(
                        join.instanceId().flatMap(instance -> length("the instance id", instance, 1, ID_BYTES_MAX))))
                .or(() -> request(join.rack().flatMap(rack -> length("the rack", rack, 1, ID_BYTES_MAX))))
                .or(() -> request(length("the client id", join.peer().clientId(), 0, ID_BYTES_MAX)))
                .or(() -> request(negative("member epoch", join.memberEpoch())))
                .or(() -> request(negative("rebalance timeout", join.rebalanceTimeoutMs())))
                .or(() -> assignor(join.assignor(), context));
    }

    public static Optional<FlotillaError> subscription(Subscription subscription) {
        if (subscription.topics().isEmpty() && subscription.regex().isEmpty()) {
            return Optional.of(
                    error(INVALID_REQUEST, "the subscription is empty; name topics or give a regular expression"));
        }
        return size(subscription)
                .or(() -> subscription.topics().stream()
                        .flatMap(topic -> TopicName.validate(topic).stream())
                        .findFirst()
                        .map(defect -> error(INVALID_TOPIC_EXCEPTION, defect)));
    }

    /** Checks the subscription of a Kafka consumer, which may be empty or name topics that cannot exist. */
    static Optional<FlotillaError> size(Subscription subscription) {
        long bytes = subscription.topics().stream()
                .mapToLong(topic -> 1L + bytes(topic))
                .sum();
        if (bytes > SUBSCRIPTION_BYTES_MAX) {
            return Optional.of(error(
                    INVALID_REQUEST,
                    "the subscription has " + bytes + " bytes of topic names; at most " + SUBSCRIPTION_BYTES_MAX
                            + " are allowed; use a regular expression to match more"));
        }
        return subscription.regex().flatMap(GroupRequestValidation::regex);
    }

    static Optional<FlotillaError> offsetCount(int count) {
        return count >= 1 && count <= GroupSettings.OFFSETS_PER_CALL_MAX
                ? Optional.empty()
                : Optional.of(error(
                        INVALID_REQUEST,
                        "the request has " + count + " offsets; 1 to " + GroupSettings.OFFSETS_PER_CALL_MAX
                                + " are allowed"));
    }

    static FlotillaError error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message);
    }

    /** The length in UTF-8. */
    static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    /** The error for an RE2 pattern that is invalid, or too large to compile. */
    public static Optional<FlotillaError> regex(String regex) {
        int bytes = bytes(regex);
        return bytes > REGEX_BYTES_MAX
                ? Optional.of(error(
                        INVALID_REGULAR_EXPRESSION,
                        "the regular expression has " + bytes + " bytes; at most " + REGEX_BYTES_MAX + " are allowed"))
                : TopicPatterns.validate(regex).map(defect -> error(INVALID_REGULAR_EXPRESSION, defect));
    }

    private static Optional<FlotillaError> sessionTimeout(int ms, GroupSettings settings) {
        return ms == 0 || (ms >= settings.sessionTimeoutMsMin() && ms <= settings.sessionTimeoutMsMax())
                ? Optional.empty()
                : Optional.of(error(
                        INVALID_SESSION_TIMEOUT,
                        "the session timeout is " + ms + " ms; " + settings.sessionTimeoutMsMin() + " to "
                                + settings.sessionTimeoutMsMax() + " ms are allowed, 0 means "
                                + settings.sessionTimeoutMs() + " ms"));
    }

    private static Optional<FlotillaError> assignor(String name, GroupContext context) {
        return name.isEmpty()
                        || context.assignors().stream()
                                .anyMatch(known -> known.name().equals(name))
                ? Optional.empty()
                : Optional.of(error(
                        UNSUPPORTED_ASSIGNOR,
                        "unknown assignor '" + name + "'; supported assignors: "
                                + context.assignors().stream()
                                        .map(Assignor::name)
                                        .collect(Collectors.joining(", "))));
    }

    private static Optional<FlotillaError> request(Optional<String> defect) {
        return defect.map(text -> error(INVALID_REQUEST, text));
    }

    private static Optional<String> negative(String what, int value) {
        return value < 0 ? Optional.of("the " + what + " is " + value + "; it must not be negative") : Optional.empty();
    }

    private static Optional<String> length(String what, String text, int bytesMin, int bytesMax) {
        int bytes = bytes(text);
        return bytes >= bytesMin && bytes <= bytesMax
                ? Optional.empty()
                : Optional.of(what + " has " + bytes + " bytes; " + bytesMin + " to " + bytesMax + " are allowed");
    }
}
