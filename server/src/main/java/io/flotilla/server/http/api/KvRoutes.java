package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.DeleteRequest;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.LockHolder;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Gets, lists, puts and deletes keys. The key is a query parameter, because it usually has slashes. */
final class KvRoutes {
    static final List<String> LIST_PARAMETERS =
            List.of("prefix", "start_after", "revision", "limit", "locks_only", "encoding");

    private KvRoutes() {}

    static void get(ApiCall call) {
        boolean base64 = call.base64();
        String key = key(call);
        call.thenCharged(
                call.backend().kv().get(GetRequest.newBuilder().setKey(key).build(), call.caller()), response -> {
                    if (!response.hasEntry()) {
                        throw FlotillaError.notApplied(ErrorCode.RESOURCE_NOT_FOUND, "key '" + key + "' does not exist")
                                .exception();
                    }
                    call.respond(json -> {
                        write(json, response.getEntry(), base64);
                        json.writeNumberField("revision", response.getRevision());
                    });
                });
    }

    static void list(ApiCall call) {
        boolean base64 = call.base64();
        String locksOnly = call.parameters().getOrDefault("locks_only", "false");
        if (!List.of("true", "false").contains(locksOnly)) {
            throw HttpException.invalid(400, "query parameter locks_only is '" + locksOnly + "'; use true or false");
        }
        var request = ListRequest.newBuilder()
                .setPrefix(call.parameters().getOrDefault("prefix", ""))
                .setStartAfter(call.parameters().getOrDefault("start_after", ""))
                .setRevision(call.number("revision", 0, Long.MAX_VALUE).orElse(0))
                .setLocksOnly(locksOnly.equals("true"))
                .setHolders(locksOnly.equals("true"))
                .setLimit((int) call.number("limit", 1, 1_000).orElse(0));
        call.thenCharged(
                call.backend().kv().list(request.build(), call.caller()),
                page -> call.respond(json -> {
                    json.writeArrayFieldStart("entries");
                    for (KeyValue entry : page.getEntriesList()) {
                        json.writeStartObject();
                        write(json, entry, base64);
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                    if (request.getHolders()) {
                        writeHolders(json, page.getHoldersList());
                    }
                    json.writeNumberField("revision", page.getRevision());
                    json.writeBooleanField("more", page.getMore());
                }));
    }

    static void describeStore(ApiCall call) {
        call.respondWith(() -> call.backend().kv().describe(call.caller()));
    }

    static void put(ApiCall call) {
        boolean base64 = call.base64();
        PutRequest.Builder put = PutRequest.newBuilder().setKey(key(call));
        PublishRoutes.requireUncompressed(call);
        call.exchange()
                .readBody(
                        call.backend().budget(),
                        body -> call.then(
                                CompletableFuture.completedFuture(body)
                                        .thenApplyAsync(
                                                read -> PublishParser.parseValue(read.take(), base64), call.workers())
                                        .whenComplete((value, failure) -> body.release()),
                                value -> {
                                    PublishRoutes.recordQuota(call, value.size());
                                    commit(call, KeyOperation.newBuilder().setPut(put.setValue(value)));
                                }));
    }

    static void delete(ApiCall call) {
        commit(
                call,
                KeyOperation.newBuilder().setDelete(DeleteRequest.newBuilder().setKey(key(call))));
    }

    private static void commit(ApiCall call, KeyOperation.Builder operation) {
        TxnRequest.Builder txn = TxnRequest.newBuilder().addOperations(operation);
        OptionalLong expected = call.number("if_revision", 0, Long.MAX_VALUE);
        expected.ifPresent(revision ->
                txn.addConditions(KeyCondition.newBuilder().setKey(key(call)).setModRevision(revision)));
        call.then(call.backend().kv().txn(txn.build(), call.caller()), response -> {
            if (!response.getSucceeded()) {
                throw HttpException.invalid(
                        412,
                        "key '" + key(call) + "' does not have mod_revision " + expected.orElse(0) + "; read it again");
            }
            call.respond(json -> {
                json.writeNumberField("revision", response.getRevision());
                json.writeBooleanField("existed", response.getResults(0).getExisted());
            });
        });
    }

    private static String key(ApiCall call) {
        String key = call.parameters().get("key");
        if (key == null) {
            throw HttpException.invalid(400, "query parameter key is missing; add ?key=/config/name");
        }
        return key;
    }

    private static void writeHolders(JsonGenerator json, List<LockHolder> holders) throws IOException {
        json.writeArrayFieldStart("holders");
        for (LockHolder holder : holders) {
            json.writeStartObject();
            json.writeStringField("key", holder.getKey());
            json.writeStringField("principal", holder.getPrincipal());
            json.writeStringField("host", holder.getHost());
            json.writeStringField("client_id", holder.getClientId());
            json.writeNumberField("acquired_time_ms", holder.getAcquiredTimeMs());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void write(JsonGenerator json, KeyValue entry, boolean base64) throws IOException {
        json.writeStringField("key", entry.getKey());
        RecordJson.writeBytes(json, "value", entry.getValue(), base64);
        json.writeNumberField("create_revision", entry.getCreateRevision());
        json.writeNumberField("mod_revision", entry.getModRevision());
        json.writeNumberField("lease", entry.getLease());
        json.writeBooleanField("lock", entry.getLock());
    }
}
