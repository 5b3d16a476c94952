package io.flotilla.model.image;

import java.util.Optional;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/** Cached responses to the latest administrative requests, so that a retry with the same id gets the same response. */
public record RequestsImage(PVector<UUID> oldestFirst, PMap<UUID, byte[]> responses) {
    public static final int COUNT_MAX = 1000;
    private static final int BYTES_MAX = 4 << 20;

    public static final RequestsImage EMPTY = new RequestsImage(TreePVector.empty(), TreePMap.empty());

    public Optional<byte[]> response(UUID requestId) {
        return Optional.ofNullable(responses.get(requestId));
    }

    /** Caches a response, and evicts the oldest when the cache is full. */
    public RequestsImage with(UUID requestId, byte[] response) {
        if (responses.containsKey(requestId)) {
            return this;
        }
        PVector<UUID> order = oldestFirst.plus(requestId);
        PMap<UUID, byte[]> kept = responses.plus(requestId, response);
        while (order.size() > COUNT_MAX) {
            kept = kept.minus(order.get(0));
            order = order.minus(0);
        }
        return new RequestsImage(order, kept);
    }

    /** Evicts the oldest responses, but never the newest, until the rest fit the size limit of the feature level. */
    RequestsImage trimmedFor(int featureLevel) {
        if (featureLevel < FeatureRange.BOUNDED_RESPONSES) {
            return this;
        }
        long bytes = responses.values().stream()
                .mapToLong(response -> response.length)
                .sum();
        PVector<UUID> order = oldestFirst;
        PMap<UUID, byte[]> kept = responses;
        while (bytes > BYTES_MAX && order.size() > 1) {
            bytes -= response(order.get(0)).orElseThrow().length;
            kept = kept.minus(order.get(0));
            order = order.minus(0);
        }
        return new RequestsImage(order, kept);
    }
}
