package io.flotilla.broker.membership.metadata;

import io.flotilla.model.id.Endpoint;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A period without a metadata feed, formatted for the operator.
 *
 * @param seconds its duration so far
 * @param revision the applied revision, or 0
 * @param reasons the last failure at each quorum node, in the order of the attempts
 */
public record FeedOutage(long seconds, long revision, Map<Endpoint, String> reasons) {
    public FeedOutage {
        reasons = Collections.unmodifiableMap(new LinkedHashMap<>(reasons));
    }

    @Override
    public String toString() {
        return "this broker has received no metadata from any quorum node for " + seconds + " s; it continues with "
                + (revision > 0 ? "revision " + revision : "no metadata, serves no requests")
                + " and keeps retrying. Tried: "
                + reasons.entrySet().stream()
                        .map(tried -> tried.getKey() + " (" + tried.getValue() + ")")
                        .collect(Collectors.joining(", "))
                + ". Check that the voters are running and reachable from this host. If all of these were replaced,"
                + " name a current voter in controller.quorum.bootstrap.servers";
    }
}
