package io.flotilla.gateway.schema;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.protobuf.ProtobufSchema;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * JSON without a message name is encoded as the first message of the latest version of TOPIC-value, so a new version
 * must keep that message first. Keys use the oldest version. Thread-safe; never blocks.
 */
record FirstMessageCheck(SchemaResolver resolver) {
    /** Ignores older versions even at a transitive level, since they may disagree with each other. */
    CompletableFuture<List<String>> conflicts(
            Subject subject, Compatibility level, ParsedSchema schema, CallContext caller) {
        List<SchemaVersion> live = Subjects.live(subject);
        if (!(schema instanceof ProtobufSchema next)
                || level == Compatibility.COMPATIBILITY_NONE
                || !subject.getName().endsWith("-value")
                || live.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return resolver.load(live.getLast().getId(), caller).thenApply(latest -> {
            String first = latest.parsed() instanceof ProtobufSchema old ? old.firstMessageName() : "";
            return first.isEmpty() || first.equals(next.firstMessageName())
                    ? List.of()
                    : List.of("the first message of version " + live.getLast().getVersion() + " is " + first
                            + ", and JSON without a message name would now be stored as '" + next.firstMessageName()
                            + "'; keep " + first + " first, or set the compatibility to NONE");
        });
    }
}
