package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a checkpoint object. It also says which earlier checkpoints are valid, because the PUT of an expired one,
 * or of a deposed leader's, can take effect after the objects that it names were deleted.
 *
 * @param previous the checkpoint that this one builds on, or 0; those between the two are superseded
 * @param oldest the checkpoints below this number have expired
 * @param stalePartitions how many partitions were unavailable, and are older than the checkpoint
 */
public record CheckpointKey(long number, long timeMs, long previous, long oldest, int stalePartitions) {
    private static final Pattern KEY = Pattern.compile(".*/(\\d{20})-(\\d+)-(\\d+)-(\\d+)(?:-(\\d+))?");

    public CheckpointKey(long number, long timeMs, long previous, long oldest) {
        this(number, timeMs, previous, oldest, 0);
    }

    public boolean isPartial() {
        return stalePartitions > 0;
    }

    /** Empty for any other object. */
    public static Optional<CheckpointKey> parse(String key) {
        Matcher parts = KEY.matcher(key);
        IntToLongFunction part = group -> Long.parseLong(parts.group(group));
        try {
            return parts.matches()
                    ? Optional.of(new CheckpointKey(
                            part.applyAsLong(1),
                            part.applyAsLong(2),
                            part.applyAsLong(3),
                            part.applyAsLong(4),
                            parts.group(5) == null ? 0 : Integer.parseInt(parts.group(5))))
                    : Optional.empty();
        } catch (NumberFormatException tooLarge) {
            return Optional.empty();
        }
    }

    public String in(ObjectKeys keys) {
        return keys.checkpoints()
                + String.format(Locale.ROOT, "%020d-%d-%d-%d", number, timeMs, previous, oldest)
                + (isPartial() ? "-" + stalePartitions : "");
    }
}
