package io.flotilla.broker.coordinator.group.core;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.text.PatternSize;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Resolves subscriptions against one {@link GroupTopics} view, and caches regular expression matches. One thread. */
public final class TopicPatterns {
    /** Estimated size beyond which the cache of matches is cleared. */
    private static final int CACHE_BYTES_MAX = 512 << 10;

    private static final int PATTERN_OVERHEAD_BYTES = 160;
    private static final int MATCH_BYTES = 40;

    /** The limit on a pattern's {@link PatternSize}. Each unit takes a few hundred bytes once compiled. */
    private static final int SIZE_MAX = 10_000;

    private final GroupTopics topics;
    private final Map<String, SortedSet<TopicId>> matches = new TreeMap<>();
    private long cacheBytes;

    TopicPatterns(GroupTopics topics) {
        this.topics = topics;
    }

    /** Returns an error message if the pattern is invalid or too large. */
    public static Optional<String> validate(String regex) {
        if (PatternSize.exceeds(regex, SIZE_MAX)) {
            return Optional.of("the regular expression '" + regex + "' has more than " + SIZE_MAX
                    + " elements after expanding repetitions, where an operator or a group counts as several;"
                    + " use smaller repetition counts or a simpler pattern");
        }
        try {
            Pattern.compile(regex);
            return Optional.empty();
        } catch (PatternSyntaxException e) {
            return Optional.of("'" + regex + "' is not a valid RE2 regular expression: " + e.getDescription()
                    + (e.getPattern() == null || e.getPattern().isEmpty() ? "" : " at '" + e.getPattern() + "'"));
        }
    }

    /** The existing topics that match a subscription. */
    SortedSet<TopicId> resolve(Subscription subscription) {
        SortedSet<TopicId> resolved = new TreeSet<>();
        for (String name : subscription.topics()) {
            topics.named(name).map(TopicImage::id).ifPresent(resolved::add);
        }
        subscription.regex().ifPresent(regex -> resolved.addAll(matching(regex)));
        return resolved;
    }

    private SortedSet<TopicId> matching(String regex) {
        SortedSet<TopicId> known = matches.get(regex);
        if (known != null) {
            return known;
        }
        Pattern pattern = Pattern.compile(regex);
        SortedSet<TopicId> found = new TreeSet<>();
        for (TopicImage topic : topics.all()) {
            if (InternalTopic.named(topic.name()).isEmpty() && pattern.matches(topic.name())) {
                found.add(topic.id());
            }
        }
        if (cacheBytes >= CACHE_BYTES_MAX) {
            matches.clear();
            cacheBytes = 0;
        }
        cacheBytes += PATTERN_OVERHEAD_BYTES + regex.length() + (long) MATCH_BYTES * found.size();
        matches.put(regex, found);
        return found;
    }
}
