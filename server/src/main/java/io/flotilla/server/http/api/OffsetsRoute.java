package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Returns the offsets at which a read would start, by opening one and taking its first response. Thread-safe. */
record OffsetsRoute(ApiCall call) implements ResponseSink<ReadResponse> {
    static final List<String> PARAMETERS = List.of("partition", "position", "timestamp_ms", "isolation_level");
    private static final long TIMEOUT_MS = 10_000;

    static void list(ApiCall call) {
        ReadRequest.Builder request = ReadRoute.request(call, false).setMaxRecords(1);
        ReadRoute.withTopic(call, request, topic -> {
            ReadRoute.open(call, request, null, new OffsetsRoute(call));
            call.exchange().every(TIMEOUT_MS, () -> call.exchange().fail(new HttpException(ReadRoute.timedOut(call))));
        });
    }

    static void write(JsonGenerator json, String topic, Map<Integer, Long> offsets) throws IOException {
        json.writeStringField("topic", topic);
        json.writeObjectFieldStart("offsets");
        for (Map.Entry<Integer, Long> entry : new TreeMap<>(offsets).entrySet()) {
            json.writeNumberField(entry.getKey().toString(), entry.getValue());
        }
        json.writeEndObject();
    }

    @Override
    public boolean isReady() {
        return true;
    }

    /** The exchange ignores all but the first response. */
    @Override
    public void send(ReadResponse response) {
        call.respond(json -> write(json, call.resource(), response.getNextOffsetsMap()));
    }

    @Override
    public void complete() {}

    @Override
    public void fail(FlotillaError error) {
        call.exchange().fail(new HttpException(error));
    }

    @Override
    public CallMemory memory() {
        return call.memory();
    }
}
