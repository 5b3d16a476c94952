package io.flotilla.broker.coordinator.kv.core;

import java.util.function.Predicate;

/**
 * The client of a request.
 *
 * @param owner which the keys that it writes count against
 * @param superUser may use the leases of other principals
 * @param mayRead selects the keys that listings and watches show
 * @param mayWrite decides whether a lease may be renewed; the empty string stands for some key
 */
public record KvCaller(
        String principal, long owner, boolean superUser, Predicate<String> mayRead, Predicate<String> mayWrite) {
    /** Makes a request id unique among all principals. */
    String qualify(String requestId) {
        return principal.length() + ":" + principal + requestId;
    }
}
