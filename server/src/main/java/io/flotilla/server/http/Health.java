package io.flotilla.server.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.server.http.Page.Answer;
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
     * @param lacking why the role is not ready; empty if it is ready
     * @param facts numeric details, in display order
     */
    public record Role(String name, String lacking, Map<String, Long> facts) {
        public Role {
            facts = Collections.unmodifiableMap(new LinkedHashMap<>(facts));
        }

        public boolean ready() {
            return lacking.isEmpty();
        }
    }

    public Health(int nodeId, Supplier<List<Role>> roles) {
        this.nodeId = nodeId;
        this.roles = roles;
    }

    /** Always 200: restarting a node that is waiting for other nodes would not help. */
    public Answer live() {
        return answer(true, "live", List.of());
    }

    /** 200 if every role is ready, otherwise 503. */
    public Answer ready() {
        List<Role> now = roles.get();
        boolean ready = now.stream().allMatch(Role::ready);
        return answer(ready, ready ? "ready" : "not ready", now);
    }

    private Answer answer(boolean good, String status, List<Role> now) {
        StringWriter body = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(body).useDefaultPrettyPrinter()) {
            json.writeStartObject();
            json.writeStringField("status", status);
            json.writeNumberField("node", nodeId);
            for (Role role : now) {
                json.writeObjectFieldStart(role.name());
                json.writeStringField("status", role.ready() ? "ready" : "not ready");
                if (!role.ready()) {
                    json.writeStringField("lacking", role.lacking());
                }
                for (Map.Entry<String, Long> fact : role.facts().entrySet()) {
                    json.writeNumberField(fact.getKey(), fact.getValue());
                }
                json.writeEndObject();
            }
            json.writeEndObject();
            json.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Answer(good ? 200 : 503, "application/json", body.toString());
    }
}
