package io.flotilla.broker.request.rpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import java.util.Objects;

/** Lets a service count bytes that it reads but does not send against the caller's consume quota. Thread-safe. */
@FunctionalInterface
public interface ConsumeQuota {
    Attributes.Key<ConsumeQuota> ATTRIBUTE = Attributes.Key.create("flotilla-consume-quota");

    /** Counts nothing on a listener without quotas. */
    static ConsumeQuota of(ServerCall<?, ?> call) {
        return Objects.requireNonNullElse(call.getAttributes().get(ATTRIBUTE), bytes -> {});
    }

    void record(long bytes);
}
