package io.flotilla.mirror.admin;

import com.google.common.base.Ascii;
import com.google.re2j.Pattern;
import io.flotilla.broker.coordinator.group.core.TopicPatterns;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;

/** The compiled patterns of a mirror. Thread-safe. */
public record Selection(Pattern topics, Pattern excludedTopics, Pattern groups) {
    /** Throws a FlotillaException if a setting is invalid. */
    public static Selection of(Mirror.Settings settings) {
        TargetCluster.reject(MirrorRules.validate(settings));
        return new Selection(compile(settings.topics()), compile(settings.excludeTopics()), compile(settings.groups()));
    }

    static Pattern compile(String regex) {
        TargetCluster.reject(MirrorRules.validateLength("the pattern", regex)
                .or(() -> TopicPatterns.validate(regex)
                        .map(message -> FlotillaError.notApplied(
                                ErrorCode.INVALID_REGULAR_EXPRESSION, Ascii.truncate(message, 1_000, "...")))));
        return Pattern.compile(regex);
    }

    public boolean topic(String name) {
        return topics.matches(name) && !excludedTopics.matches(name);
    }

    public boolean group(String id) {
        return groups.matches(id);
    }
}
