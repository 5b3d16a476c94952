package io.flotilla.sim.schema;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.model.error.FlotillaError;
import org.jspecify.annotations.Nullable;

/** One call of a client. It is in progress until it has a response or an error. */
final class SchemaCall {
    final Message request;

    /** The index of the last state that was committed when the call started. */
    final int firstState;

    /** Whether it has succeeded, and all that it can have written has been checked. */
    boolean settled;

    @Nullable
    Message response;

    @Nullable
    FlotillaError error;

    SchemaCall(Message request, int firstState) {
        this.request = request;
        this.firstState = firstState;
    }

    /** On one line. */
    static String text(Message message) {
        return "{"
                + TextFormat.printer()
                        .emittingSingleLine(true)
                        .printToString(message)
                        .strip() + "}";
    }

    @Override
    public String toString() {
        return request.getDescriptorForType().getName() + " " + text(request) + " -> "
                + (response == null ? error : text(response));
    }
}
