package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.broker.coordinator.group.core.classic.ClassicState;
import io.flotilla.broker.coordinator.group.core.classic.Generation;

/**
 * A group as Kafka's classic admin APIs see it. A group with only offsets is EMPTY and has no protocol type.
 *
 * @param generation its member list is empty in ListGroups results
 */
public record ClassicView(ClassicState state, Generation generation) {}
