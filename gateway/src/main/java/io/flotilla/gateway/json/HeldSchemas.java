package io.flotilla.gateway.json;

import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Bounds the parsed schemas that waiting requests keep in memory, where the cache cannot evict them. A schema counts
 * once, however many requests hold it. Thread-safe.
 */
public final class HeldSchemas {
    private final long bytesMax;
    private final Map<ResolvedSchema, Integer> holders = new IdentityHashMap<>();
    private long bytes;

    HeldSchemas(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Adds the schema to those of a request, or throws a FlotillaException. A request that is alone may always hold
     * two, because the key and the value of a record cannot be split.
     */
    public synchronized void hold(List<ResolvedSchema> request, ResolvedSchema schema) {
        long own = request.stream().mapToLong(ResolvedSchema::heapBytes).sum();
        long added = holders.containsKey(schema) ? 0 : schema.heapBytes();
        if (request.size() >= 2 && own + schema.heapBytes() > bytesMax) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the request's schemas" + exceed() + "; split it")
                    .exception();
        } else if (added > 0 && bytes > own && bytes + added > bytesMax) {
            throw FlotillaError.notApplied(ErrorCode.OVERLOADED, "the schemas in use" + exceed() + "; retry later")
                    .exception();
        }
        request.add(schema);
        holders.merge(schema, 1, Integer::sum);
        bytes += added;
    }

    private String exceed() {
        return " need more than " + bytesMax + " bytes when parsed, 1/4 of network.memory.max.bytes";
    }

    public synchronized void release(List<ResolvedSchema> request) {
        for (ResolvedSchema schema : request) {
            if (holders.computeIfPresent(schema, (same, count) -> count == 1 ? null : count - 1) == null) {
                bytes -= schema.heapBytes();
            }
        }
    }
}
