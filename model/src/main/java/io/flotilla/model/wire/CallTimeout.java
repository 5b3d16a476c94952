package io.flotilla.model.wire;

import io.grpc.CallOptions;
import io.grpc.stub.AbstractStub;
import java.util.concurrent.TimeUnit;

/**
 * Sets the deadline of a gRPC call, and keeps the timeout beside it. A deadline is a point on the real clock, from
 * which the simulator could not recover the timeout.
 */
public final class CallTimeout {
    public static final CallOptions.Key<Long> MILLIS = CallOptions.Key.create("flotilla-timeout-ms");

    private CallTimeout() {}

    public static CallOptions set(CallOptions options, long timeoutMs) {
        return options.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS).withOption(MILLIS, timeoutMs);
    }

    public static <S extends AbstractStub<S>> S set(S stub, long timeoutMs) {
        return stub.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS).withOption(MILLIS, timeoutMs);
    }
}
