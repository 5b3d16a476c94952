package io.flotilla.broker.coordinator.share.core;

import java.util.List;

/**
 * A Kafka member's acknowledgement of an inclusive range of offsets.
 *
 * @param actions one for the whole range, or one per offset
 */
public record RangeAck(long firstOffset, long lastOffset, List<LockAction> actions) {

    LockAction actionAt(long offset) {
        return actions.get(actions.size() == 1 ? 0 : (int) (offset - firstOffset));
    }
}
