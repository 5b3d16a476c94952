package io.flotilla.chaos.checker;

import java.util.List;

/**
 * One thing that is wrong with a history.
 *
 * @param text the key, the values, the offsets, and the idx of the operations that show it
 * @param ops the idx of those operations, ascending
 */
public record Anomaly(AnomalyKind kind, String text, List<Long> ops) {
    @Override
    public String toString() {
        return kind + ": " + text;
    }
}
