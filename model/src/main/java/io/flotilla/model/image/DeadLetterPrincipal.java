package io.flotilla.model.image;

import io.flotilla.model.call.CallContext;
import java.util.Optional;

/**
 * The client on whose behalf a group's records move to its dead-letter topic. It is stored among the group's configs,
 * from {@link FeatureRange#QUEUES} on, under a key that clients neither see nor set.
 */
public final class DeadLetterPrincipal {
    public static final String KEY = "errors.deadletterqueue.principal";

    private DeadLetterPrincipal() {}

    /** Includes the host, since ACLs can depend on it. */
    public static String encode(CallContext caller) {
        return caller.host() + " " + caller.principal();
    }

    /** Empty if the group was configured without ACLs, or below the feature level. */
    public static Optional<CallContext> of(MetadataImage image, String group) {
        return Optional.ofNullable(image.groupOverrides(group).get(KEY)).map(value -> {
            int space = value.indexOf(' ');
            return new CallContext(
                    value.substring(space + 1), "", value.substring(0, Math.max(0, space)), "none", Long.MAX_VALUE, "");
        });
    }
}
