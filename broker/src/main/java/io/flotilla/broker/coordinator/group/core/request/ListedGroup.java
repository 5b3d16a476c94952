package io.flotilla.broker.coordinator.group.core.request;

import java.util.Optional;

/**
 * A group and its state.
 *
 * @param classic absent if its last members were native or KIP-848 consumers
 */
public record ListedGroup(String group, GroupState state, Optional<ClassicView> classic) {}
