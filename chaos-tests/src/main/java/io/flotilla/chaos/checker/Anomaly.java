package io.flotilla.chaos.checker;

import java.util.List;

/**
 * One violation in a history.
 *
 * @param text names the partition, the values, the offsets and the operations involved
 * @param ops the idx of those operations, ascending
 */
public record Anomaly(AnomalyKind kind, String text, List<Long> ops) {
    @Override
    public String toString() {
        return kind + ": " + text;
    }
}
