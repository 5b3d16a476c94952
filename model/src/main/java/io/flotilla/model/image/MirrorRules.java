package io.flotilla.model.image;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The limits of mirrors. The controller enforces them, and brokers check them before they contact a source. Log replay
 * depends on them, so changing one needs a new feature level.
 */
public final class MirrorRules {
    public static final int MIRRORS_MAX = 16;

    /** The most characters in a pattern, in the list of addresses, and in the source's cluster id. */
    public static final int SETTING_LENGTH_MAX = 4096;

    /** The most topics that one operation creates or updates. With their configs, they must fit one command. */
    public static final int SYNCED_TOPICS_MAX = 500;

    /** The most partitions that one operation stops. */
    public static final int STOPPED_PARTITIONS_MAX = 500;

    /** The most topics that one operation promotes. */
    public static final int PROMOTED_TOPICS_MAX = 10_000;

    /** A mirror that remembers this many deleted topics creates no more. Those that it has can still be deleted. */
    public static final int DELETED_TOPICS_MAX = 10_000;

    /** A longer reason for stopping a partition is truncated. */
    public static final int REASON_LENGTH_MAX = 500;

    private static final Pattern ADDRESS = Pattern.compile("([\\w.-]+|\\[[\\w:.%]+]):[1-9]\\d{0,4}");

    private static final Pattern REGISTRY =
            Pattern.compile("https?://([\\w.-]+|\\[[\\p{XDigit}:.]+])(:(?<port>[1-9]\\d{0,4}))?(/[\\w.~/-]*)?");

    private MirrorRules() {}

    /** Why the mirror cannot be created; empty if it can, or if it exists with these settings. */
    public static Optional<FlotillaError> validateCreation(MetadataImage image, String name, Mirror.Settings settings) {
        Mirror existing = image.mirrors().get(name);
        if (existing != null && !existing.settings().equals(settings)) {
            return invalid(
                    "mirror '" + name + "' already exists with other settings; alter it, or choose another name");
        }
        if (existing == null && image.mirrors().size() >= MIRRORS_MAX) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "the cluster has " + MIRRORS_MAX + " mirrors, which is the limit; delete one, or add the topics to"
                            + " an existing one"));
        }
        return validateName(name).or(() -> validate(settings)).or(() -> validateLevel(image, settings));
    }

    public static Optional<FlotillaError> validateName(String name) {
        return TopicName.validate(name).flatMap(message -> invalid(message.replaceFirst("topic name", "mirror name")));
    }

    /** Leaves the syntax of the patterns to the brokers, because log replay must not depend on a version of RE2. */
    public static Optional<FlotillaError> validate(Mirror.Settings settings) {
        if (settings.throttleBytesPerSecond() < 0) {
            return invalid("the throttle is " + settings.throttleBytesPerSecond()
                    + " bytes per second; give a positive rate, or 0 for no limit");
        }
        if (settings.topics().isEmpty()) {
            return invalid("the pattern of topics is empty; use '.*' to copy all topics");
        }
        return validateLength("the pattern of topics", settings.topics())
                .or(() -> validateLength("the pattern of excluded topics", settings.excludeTopics()))
                .or(() -> validateLength("the pattern of groups", settings.groups()))
                .or(() -> validateLength("the list of source addresses", settings.sourceBootstrapServers()))
                .or(() -> validateAddresses(settings.sourceBootstrapServers()))
                .or(() -> validateLength("the URL of the source's registry", settings.sourceRegistry()))
                .or(() -> validateRegistry(settings.sourceRegistry()));
    }

    public static Optional<FlotillaError> validateLevel(MetadataImage image, Mirror.Settings settings) {
        return settings.sourceRegistry().isEmpty()
                ? Optional.empty()
                : FeatureRange.check("copying a schema registry needs", FeatureRange.SCHEMAS, image.featureLevel());
    }

    /** Whether the URL may hold a password or a token, and so must not be logged. */
    public static boolean mayHaveCredentials(String url) {
        return url.contains("@") || url.contains("?");
    }

    private static Optional<FlotillaError> validateRegistry(String url) {
        if (mayHaveCredentials(url)) {
            return invalid("the URL of the source's registry contains '@' or '?'; put credentials in the brokers' file,"
                    + " as basic.auth.user.info");
        }
        Matcher match = REGISTRY.matcher(url);
        return url.isEmpty()
                        || (match.matches()
                                && (match.group("port") == null || Integer.parseInt(match.group("port")) <= 65_535))
                ? Optional.empty()
                : invalid("source registry '" + url + "' is not one URL such as http://HOST:8081 or https://HOST/PATH");
    }

    /** Splits a list of patterns at its commas, except where they are escaped or in brackets. Omits empty items. */
    public static List<String> splitPatterns(String list) {
        List<String> items = new ArrayList<>();
        int depth = 0;
        int start = 0;
        for (int i = 0; i < list.length(); i++) {
            char next = list.charAt(i);
            if (next == '\\') {
                i++;
            } else if ("([{".indexOf(next) >= 0) {
                depth++;
            } else if (")]}".indexOf(next) >= 0) {
                depth--;
            } else if (next == ',' && depth == 0) {
                items.add(list.substring(start, i));
                start = i + 1;
            }
        }
        items.add(list.substring(start));
        return items.stream().map(String::strip).filter(item -> !item.isEmpty()).toList();
    }

    public static Optional<FlotillaError> validateLength(String subject, String value) {
        return value.length() <= SETTING_LENGTH_MAX
                ? Optional.empty()
                : invalid(subject + " has " + value.length() + " characters; at most " + SETTING_LENGTH_MAX
                        + " are allowed");
    }

    private static Optional<FlotillaError> validateAddresses(String addresses) {
        if (addresses.contains("@")) { // not echoed, since it may hold a password
            return invalid("a source address contains '@'; give HOST:PORT, and put credentials in the brokers' file");
        }
        for (String address : addresses.split(",", -1)) {
            if (!ADDRESS.matcher(address.trim()).matches()) {
                return invalid("source address '" + address + "' is not HOST:PORT; separate several with commas");
            }
            try {
                Endpoint.parse(address);
            } catch (IllegalArgumentException e) {
                return invalid("source address '" + address + "': " + e.getMessage());
            }
        }
        return Optional.empty();
    }

    /** The error for a name that no mirror has. */
    public static FlotillaError notFound(String name) {
        return validateName(name)
                .orElseGet(() -> FlotillaError.notApplied(
                        ErrorCode.RESOURCE_NOT_FOUND, "there is no mirror named '" + name + "'"));
    }

    /** Whether a mirrored topic takes this config from its source. Those that concern replicas and disks stay local. */
    public static boolean isCopied(TopicConfigKey key, int featureLevel) {
        return switch (key) {
            case DURABILITY,
                    MIN_INSYNC_REPLICAS,
                    UNCLEAN_LEADER_ELECTION_ENABLE,
                    ADD_REPLICAS_ON_UNCORDON,
                    BACKUP_ENABLE,
                    INTERNAL_SEGMENT_BYTES,
                    TRASH_RETENTION_MS -> false;
            case KEY_SUBJECT_NAME_STRATEGY, VALUE_SUBJECT_NAME_STRATEGY ->
                featureLevel >= FeatureRange.RECORD_NAME_STRATEGIES;
            default -> key.hasEffect() && !key.isTiering();
        };
    }

    /**
     * Whether the mirror with this {@link Mirror#mark} may change a subject, and so keeps others from changing it. A
     * subject is promoted with the topic of its name, or else with the whole mirror.
     */
    public static boolean copiesSubject(MetadataImage image, String mark, String subject) {
        String topic = SubjectNameStrategy.topicOf(subject, image);
        TopicImage here = image.topics().byName().get(topic);
        return (here == null || here.isMirrored())
                && image.mirrors().values().stream()
                        .anyMatch(mirror -> mirror.copiesSchemas()
                                && mirror.mark().equals(mark)
                                && !mirror.deletedTopics().contains(topic));
    }

    private static Optional<FlotillaError> invalid(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message));
    }
}
