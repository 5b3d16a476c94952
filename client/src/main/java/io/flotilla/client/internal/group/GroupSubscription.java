package io.flotilla.client.internal.group;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * A member's subscription: topic names or a regular expression.
 *
 * @param regex RE2 syntax, matched against the full name
 */
public record GroupSubscription(Collection<String> topics, Optional<String> regex) {
    public GroupSubscription {
        topics = List.copyOf(topics);
    }
}
