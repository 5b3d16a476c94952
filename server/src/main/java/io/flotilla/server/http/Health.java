package io.flotilla.server.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.server.http.Page.Response;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The liveness and readiness pages, for supervisors and load balancers. Thread-safe. */
public final class Health {
    private static final JsonFactory JSON = new JsonFactory();

    private final int nodeId;
    private final Supplier<List<Role>> roles;

    /**
     * The status of one of the node's roles.
     *
     * @param name broker or controller
     * @param notReadyReason why the role is not ready; empty if it is ready
     * @param details numeric details, in display order
     */
    public record Role(String name, String notReadyReason, Map<String, Long> details) {
        public Role {
            details = Collections.unmodifiableMap(new LinkedHashMap<>(details));
        }

        public boolean ready() {
            return notReadyReason.isEmpty();
        }
    }

    public Health(int nodeId, Supplier<List<Role>> roles) {
        this.nodeId = nodeId;
        this.roles = roles;
    }

    /** Always 200: restarting a node that is waiting for other nodes would not help. */
    public Response live() {
        return response(true, "live", List.of(), List.of());
    }

    /** 200 if every role is ready, otherwise 503. */
    public Response ready() {
        List<Role> now = roles.get();
        boolean ready = now.stream().allMatch(Role::ready);
        return response(ready, ready ? "ready" : "not ready", now, List.of());
    }

    /** 200 if there is no cause against stopping this node, otherwise 503 with the causes. */
    public Response safeToStop(List<String> causes) {
        return response(causes.isEmpty(), causes.isEmpty() ? "safe to stop" : "not safe to stop", List.of(), causes);
    }

    /** 200 if the node has nothing to catch up on, otherwise 503 with the causes. */
    public Response caughtUp(List<String> causes) {
        return response(causes.isEmpty(), causes.isEmpty() ? "caught up" : "not caught up", List.of(), causes);
    }

    private Response response(boolean healthy, String status, List<Role> now, List<String> causes) {
        StringWriter body = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(body).useDefaultPrettyPrinter()) {
            json.writeStartObject();
            json.writeStringField("status", status);
            json.writeNumberField("node", nodeId);
            if (!causes.isEmpty()) {
                json.writeFieldName("causes");
                json.writeArray(causes.toArray(String[]::new), 0, causes.size());
            }
            for (Role role : now) {
                json.writeObjectFieldStart(role.name());
                json.writeStringField("status", role.ready() ? "ready" : "not ready");
                if (!role.ready()) {
                    json.writeStringField("lacking", role.notReadyReason());
                }
                for (Map.Entry<String, Long> detail : role.details().entrySet()) {
                    json.writeNumberField(detail.getKey(), detail.getValue());
                }
                json.writeEndObject();
            }
            json.writeEndObject();
            json.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Response(healthy ? 200 : 503, "application/json", body.toString());
    }
}
