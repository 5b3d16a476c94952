package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.model.error.FlotillaError;
import java.util.List;

/**
 * The groups that a broker coordinates.
 *
 * @param groups by partition, then by name
 * @param errors one for each offsets partition whose groups could not be listed
 */
public record GroupListing(List<ListedGroup> groups, List<FlotillaError> errors) {
    public GroupListing {
        groups = List.copyOf(groups);
        errors = List.copyOf(errors);
    }
}
