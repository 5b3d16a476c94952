package io.flotilla.gateway.json;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.gateway.schema.SchemaSource;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.SchemaFormat;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A registry of Avro schemas whose responses and workers a test can hold back. */
public final class FakeRegistry implements SchemaSource {
    /** The ids and subjects that were asked of the coordinator. */
    public final List<String> requests = new ArrayList<>();

    public final Queue<Runnable> workerTasks = new ArrayDeque<>();
    private final Map<String, ResolvedSchema> schemas = new HashMap<>();
    private final Set<String> cached = new HashSet<>();
    private CompletableFuture<Boolean> available = CompletableFuture.completedFuture(true);

    public JsonContext context(MemoryBudget budget) {
        return JsonContext.of(this, workerTasks::add, budget);
    }

    public void register(String subject, int id, String avro) {
        var schema = new ResolvedSchema(
                id, Schemas.parse(SchemaFormat.AVRO, avro, List.of()), ByteString.EMPTY, avro.length(), 0, Map.of());
        schemas.put(subject, schema);
        schemas.put(Integer.toString(id), schema);
    }

    public void deleteSubject(String subject) {
        schemas.remove(subject);
    }

    /** Requests from now on wait for the result, and fail if it does. */
    public CompletableFuture<Boolean> pause() {
        available = new CompletableFuture<>();
        return available;
    }

    public void runWorkers() {
        while (!workerTasks.isEmpty()) {
            workerTasks.remove().run();
        }
    }

    @Override
    public CompletableFuture<ResolvedSchema> resolve(SchemaKey key, CallContext caller) {
        return isCached(key, caller)
                ? CompletableFuture.completedFuture(schemas.get(key.toString()))
                : request(key.toString(), ErrorCode.SCHEMA_NOT_FOUND);
    }

    @Override
    public CompletableFuture<ResolvedSchema> version(String subject, int version, CallContext caller) {
        return request(subject, ErrorCode.SUBJECT_NOT_FOUND);
    }

    @Override
    public boolean isCached(SchemaKey key, CallContext caller) {
        return cached.contains(key.toString());
    }

    private CompletableFuture<ResolvedSchema> request(String name, ErrorCode missing) {
        requests.add(name);
        return available.thenApply(ready -> {
            ResolvedSchema schema = schemas.get(name);
            if (schema == null) {
                throw FlotillaError.notApplied(missing, name + " does not exist")
                        .exception();
            }
            cached.add(name);
            return schema;
        });
    }
}
