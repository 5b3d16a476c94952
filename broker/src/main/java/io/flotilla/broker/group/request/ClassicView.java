package io.flotilla.broker.group.request;

import io.flotilla.broker.group.classic.ClassicState;
import io.flotilla.broker.group.classic.Generation;

/**
 * A group as Kafka's classic admin APIs see it. A group that has only offsets is an empty one without a protocol type.
 *
 * @param generation without members in a listing
 */
public record ClassicView(ClassicState state, Generation generation) {}
