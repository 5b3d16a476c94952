package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.model.id.TopicId;
import java.util.Optional;

/**
 * A topic as named in a request: by name, by id, or by both, which must then match.
 *
 * @param name empty when only the id is given
 */
public record NamedTopic(String name, Optional<TopicId> id) {
    @Override
    public String toString() {
        return name.isEmpty() ? id.map(TopicId::toString).orElse("(no name or id)") : name;
    }
}
