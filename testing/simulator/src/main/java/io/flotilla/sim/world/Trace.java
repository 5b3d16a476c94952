package io.flotilla.sim.world;

import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The trace of a run: always a hash, by which two runs are compared, and optionally readable lines. Confined to the
 * simulation's thread.
 */
public final class Trace {
    private static final long MULTIPLIER = 0x100000001B3L;

    private final @Nullable Consumer<String> lines;
    private long hash = 0xCBF29CE484222325L;
    private long nowNanos;

    /** @param lines receives readable lines; null for none */
    public Trace(@Nullable Consumer<String> lines) {
        this.lines = lines;
    }

    /** Hash of everything so far. */
    public long hash() {
        return hash;
    }

    /** Whether readable lines are enabled. */
    public boolean isRead() {
        return lines != null;
    }

    void event(long atNanos, long order) {
        nowNanos = atNanos;
        mix(atNanos);
        mix(order);
    }

    public void mix(long value) {
        hash = (hash ^ value) * MULTIPLIER;
        hash ^= hash >>> 29;
    }

    /** Records an event; {@code who} names its component, and {@code what} is a format string for the values. */
    public void say(String who, String what, Object... values) {
        mix(who.hashCode());
        mix(what.hashCode());
        for (Object value : values) {
            if (value instanceof Number number) {
                mix(number.longValue());
            }
        }
        if (lines != null) {
            lines.accept(String.format(
                    Locale.ROOT, "%12.6f %-14s %s", nowNanos / 1e9, who, String.format(Locale.ROOT, what, values)));
        }
    }
}
