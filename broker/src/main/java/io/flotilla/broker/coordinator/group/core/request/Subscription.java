package io.flotilla.broker.coordinator.group.core.request;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The topics that a member subscribes to: by name, by regular expression, or both.
 *
 * @param topics need not exist
 * @param regex in RE2 syntax; must match the whole name, and never matches an internal topic
 */
public record Subscription(SortedSet<String> topics, Optional<String> regex) {
    public Subscription {
        topics = Collections.unmodifiableSortedSet(new TreeSet<>(topics));
    }
}
