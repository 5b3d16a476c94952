package io.flotilla.model.image;

import static io.flotilla.model.image.BrokerConfigKey.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_CONSUMER_SESSION_TIMEOUT_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_MAX_SESSION_TIMEOUT_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_MIN_SESSION_TIMEOUT_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_SHARE_HEARTBEAT_INTERVAL_MS;
import static io.flotilla.model.image.BrokerConfigKey.GROUP_SHARE_SESSION_TIMEOUT_MS;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Checks that the session timeouts and heartbeat intervals of groups fit together, in a file or in the cluster. */
public final class GroupTimeouts {
    private final Function<BrokerConfigKey, String> values;

    private GroupTimeouts(Function<BrokerConfigKey, String> values) {
        this.values = values;
    }

    /** A message for each contradiction. A value that is invalid by itself contradicts nothing. */
    public static List<String> conflicts(Function<BrokerConfigKey, String> values) {
        return new GroupTimeouts(values).conflicts();
    }

    private List<String> conflicts() {
        List<String> found = new ArrayList<>();
        if (exceeds(GROUP_MIN_SESSION_TIMEOUT_MS, GROUP_MAX_SESSION_TIMEOUT_MS)) {
            found.add(text(GROUP_MIN_SESSION_TIMEOUT_MS) + " must be at most " + text(GROUP_MAX_SESSION_TIMEOUT_MS));
        }
        if (areValid(GROUP_SHARE_HEARTBEAT_INTERVAL_MS, GROUP_SHARE_SESSION_TIMEOUT_MS)
                && ms(GROUP_SHARE_HEARTBEAT_INTERVAL_MS) >= ms(GROUP_SHARE_SESSION_TIMEOUT_MS)) {
            found.add(text(GROUP_SHARE_HEARTBEAT_INTERVAL_MS) + " must be less than "
                    + text(GROUP_SHARE_SESSION_TIMEOUT_MS));
        }
        BrokerConfigKey timeout = GROUP_CONSUMER_SESSION_TIMEOUT_MS;
        BrokerConfigKey min = GROUP_CONSUMER_MIN_SESSION_TIMEOUT_MS;
        BrokerConfigKey max = GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS;
        if (areValid(min, max) && (exceeds(min, timeout) || exceeds(timeout, max))) {
            found.add(text(timeout) + " must be between " + text(min) + " and " + text(max));
        }
        BrokerConfigKey heartbeat = GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS;
        if (areValid(heartbeat, timeout) && 2 * ms(heartbeat) > ms(timeout)) {
            found.add(text(heartbeat) + " must be at most half of " + text(timeout)
                    + ", or a healthy member could be removed");
        }
        return found;
    }

    private boolean exceeds(BrokerConfigKey key, BrokerConfigKey limit) {
        return areValid(key, limit) && ms(key) > ms(limit);
    }

    private boolean areValid(BrokerConfigKey... keys) {
        return Stream.of(keys).allMatch(key -> key.validValues().contains(values.apply(key)));
    }

    private long ms(BrokerConfigKey key) {
        return Long.parseLong(values.apply(key));
    }

    private String text(BrokerConfigKey key) {
        return key.key() + "=" + values.apply(key);
    }
}
