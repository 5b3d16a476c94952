package io.flotilla.broker.request.rpc;

import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.QuotaKey;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Applies quotas to an authenticated call. It stops reading requests while over the produce quota, reports that it is
 * not ready for responses while over the consume quota, and delays each request while over the request quota.
 * Thread-safe.
 */
final class ThrottledCall extends ForwardingServerCall.SimpleForwardingServerCall<InputStream, InputStream> {
    private static final Set<String> PRODUCING =
            Set.of("Produce", "Publish", "PublishStream", "Transact", "Put", "Txn", "TxnBatch", "Lock");
    private static final Set<String> CONSUMING =
            Set.of("Fetch", "Read", "Consume", "Receive", "ReceiveStream", "Get", "List", "WatchKeys");

    private final CallContext caller;
    private final Attributes attributes;
    private final ClientQuotas quotas;
    private final ScheduledExecutorService loop;
    private final boolean producing;
    private final boolean consuming;

    /** A unary call has no later response to hold back, so its request waits instead, before it locks any records. */
    private final boolean delaysRequest;

    private final AtomicBoolean wakeUpScheduled = new AtomicBoolean();

    /** Event loop only. */
    private ServerCall.Listener<InputStream> service = new ServerCall.Listener<>() {};

    private boolean ended;

    ThrottledCall(
            ServerCall<InputStream, InputStream> call,
            CallContext caller,
            ClientQuotas quotas,
            ScheduledExecutorService loop) {
        super(call);
        this.caller = caller;
        this.attributes = call.getAttributes().toBuilder()
                .set(CallContexts.CALLER, caller)
                .set(ConsumeQuota.ATTRIBUTE, bytes -> quotas.record(caller, QuotaKey.Type.CONSUMER_BYTE_RATE, bytes))
                .build();
        this.quotas = quotas;
        this.loop = loop;
        String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
        this.producing = PRODUCING.contains(method);
        this.consuming = CONSUMING.contains(method);
        this.delaysRequest = consuming && call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
    }

    ServerCall.Listener<InputStream> start(ServerCallHandler<InputStream, InputStream> next, Metadata headers) {
        quotas.runTimed(caller, () -> service = next.startCall(this, headers));
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
            @Override
            public void onMessage(InputStream message) {
                if (producing) {
                    quotas.record(caller, QuotaKey.Type.PRODUCER_BYTE_RATE, size(message));
                }
                quotas.runTimed(caller, () -> service.onMessage(message));
            }

            @Override
            public void onHalfClose() {
                quotas.runTimed(caller, service::onHalfClose);
            }

            @Override
            public void onReady() {
                quotas.runTimed(caller, service::onReady);
            }

            @Override
            public void onCancel() {
                ended = true;
                super.onCancel();
            }

            @Override
            public void onComplete() {
                ended = true;
                super.onComplete();
            }
        };
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public void request(int messages) {
        long delayNanos = quotas.delayNanos(caller, QuotaKey.Type.REQUEST_PERCENTAGE);
        if (delayNanos == 0) {
            requestWithinByteRate(messages);
        } else {
            after(delayNanos, () -> requestWithinByteRate(messages));
        }
    }

    private void requestWithinByteRate(int messages) {
        QuotaKey.Type type = producing ? QuotaKey.Type.PRODUCER_BYTE_RATE : QuotaKey.Type.CONSUMER_BYTE_RATE;
        long delayNanos = producing || delaysRequest ? quotas.delayNanos(caller, type) : 0;
        if (delayNanos == 0) {
            super.request(messages);
        } else {
            after(delayNanos, () -> requestWithinByteRate(messages));
        }
    }

    @Override
    public void sendMessage(InputStream message) {
        if (consuming) {
            quotas.record(caller, QuotaKey.Type.CONSUMER_BYTE_RATE, size(message));
        }
        super.sendMessage(message);
    }

    @Override
    public boolean isReady() {
        long delayNanos = consuming ? quotas.delayNanos(caller, QuotaKey.Type.CONSUMER_BYTE_RATE) : 0;
        if (delayNanos > 0 && wakeUpScheduled.compareAndSet(false, true)) {
            after(delayNanos, () -> {
                wakeUpScheduled.set(false);
                service.onReady();
            });
        }
        return delayNanos == 0 && super.isReady();
    }

    /** Waits for at most a second, so that a changed quota takes effect soon. */
    private void after(long delayNanos, Runnable task) {
        Runnable unlessEnded = () -> {
            if (!ended) {
                task.run();
            }
        };
        try {
            var unused = loop.schedule(
                    unlessEnded, Math.min(delayNanos, ClientQuotas.PAUSE_NANOS_MAX), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException stopped) {
            // The listener has closed the call.
        }
    }

    private static int size(InputStream message) {
        try {
            return message.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
