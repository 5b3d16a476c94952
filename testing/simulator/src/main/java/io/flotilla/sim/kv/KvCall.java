package io.flotilla.sim.kv;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import org.jspecify.annotations.Nullable;

/**
 * One call of a client, over all its attempts. A watch is one call for each response after its snapshot, and one for
 * the whole snapshot.
 *
 * @param response null if the call failed
 * @param notApplied whether it failed, and cannot have changed anything
 */
public record KvCall(Message request, @Nullable Message response, boolean notApplied, long startNanos, long endNanos) {
    @Override
    public String toString() {
        return request.getDescriptorForType().getName() + " {" + text(request) + "} from " + startNanos + " to "
                + endNanos + " ns -> " + (response == null ? "failed" : "{" + text(response) + "}");
    }

    /** On one line. */
    public static String text(Message message) {
        return TextFormat.printer()
                .emittingSingleLine(true)
                .printToString(message)
                .strip();
    }
}
