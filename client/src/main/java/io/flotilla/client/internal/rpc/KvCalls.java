package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.RevokeLeaseRequest;
import io.flotilla.proto.v1.RevokeLeaseResponse;
import io.flotilla.proto.v1.TxnBatchRequest;
import io.flotilla.proto.v1.TxnBatchResponse;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.UnlockRequest;
import io.flotilla.proto.v1.UnlockResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Blocking calls of the key-value store, retried across brokers. Thread-safe. */
public final class KvCalls {
    public static final Method<GetRequest, GetResponse> GET = new Method<>(KvServiceGrpc.getGetMethod());
    public static final Method<ListRequest, ListResponse> LIST = new Method<>(KvServiceGrpc.getListMethod());
    static final Method<TxnRequest, TxnResponse> TXN = new Method<>(KvServiceGrpc.getTxnMethod());
    static final Method<TxnBatchRequest, TxnBatchResponse> TXN_BATCH = new Method<>(KvServiceGrpc.getTxnBatchMethod());
    public static final Method<GrantLeaseRequest, GrantLeaseResponse> GRANT_LEASE =
            new Method<>(KvServiceGrpc.getGrantLeaseMethod());
    public static final Method<KeepAliveRequest, KeepAliveResponse> KEEP_ALIVE =
            new Method<>(KvServiceGrpc.getKeepAliveMethod());
    public static final Method<RevokeLeaseRequest, RevokeLeaseResponse> REVOKE_LEASE =
            new Method<>(KvServiceGrpc.getRevokeLeaseMethod());
    public static final Method<LockRequest, LockResponse> LOCK = new Method<>(KvServiceGrpc.getLockMethod());
    public static final Method<UnlockRequest, UnlockResponse> UNLOCK = new Method<>(KvServiceGrpc.getUnlockMethod());
    public static final Method<DescribeStoreRequest, DescribeStoreResponse> DESCRIBE_STORE =
            new Method<>(KvServiceGrpc.getDescribeStoreMethod());

    /** A broker retries by itself while the store fails over. After this long, the broker may be the problem. */
    public static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** After a failed call, the leader may be what this client cannot reach. */
    private static final long AVOID_LEADER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ChannelPool channels;
    private final Monitor monitor;
    private final List<Endpoint> bootstrap;
    private final Supplier<Backoff> backoffs;
    private final Clock clock;
    private final AtomicInteger current;

    /** The bootstrap servers, then the brokers that the store or the metadata named last. */
    private volatile List<Endpoint> brokers;

    private volatile ClusterView lastView = ClusterView.EMPTY;
    private volatile long preferLeaderNanos;

    /** A unary method of KvService, for callers that do not know gRPC. */
    public record Method<Q, R>(MethodDescriptor<Q, R> descriptor) {}

    /** Ends the calls to a broker that gets fenced. A caller has one call at a time. */
    public interface Monitor {
        void onStarted(Object caller, Endpoint broker);

        void onEnded(Object caller);

        /** Empty until the metadata has arrived. */
        ClusterView view();
    }

    /** @param first selects the broker to start with */
    public KvCalls(
            ChannelPool channels,
            Monitor monitor,
            List<Endpoint> bootstrap,
            Supplier<Backoff> backoffs,
            Clock clock,
            int first) {
        this.channels = channels;
        this.monitor = monitor;
        this.bootstrap = bootstrap;
        this.brokers = bootstrap;
        this.backoffs = backoffs;
        this.clock = clock;
        this.current = new AtomicInteger(first);
        this.preferLeaderNanos = clock.nanos();
    }

    /**
     * Throws a FlotillaException, whose outcome is UNKNOWN if any attempt may have been applied.
     *
     * @param requests gives the request of each attempt; it must be safe to repeat
     */
    public <Q, R> R call(Method<Q, R> method, Supplier<Q> requests, long attemptNanos, long deadlineNanos) {
        Q request = requests.get();
        try {
            return attempt(method, request, Math.min(attemptNanos, deadlineNanos - clock.nanos()));
        } catch (FlotillaException e) {
            return retry(e.error(), method, requests, attemptNanos, deadlineNanos);
        }
    }

    /** Continues a call whose first attempt has failed. */
    <Q, R> R retry(
            FlotillaError first, Method<Q, R> method, Supplier<Q> requests, long attemptNanos, long deadlineNanos) {
        var retry = new RetryState(backoffs.get(), deadlineNanos);
        FlotillaError error = first;
        retry.onFailure(error);
        while (error.code().mayPass() && retry.hasTimeToRetry(clock.nanos()) && pause(retry.waitNanos(clock.nanos()))) {
            Q request = requests.get();
            try {
                return attempt(method, request, Math.min(attemptNanos, retry.remainingNanos(clock.nanos())));
            } catch (FlotillaException e) {
                error = e.error();
                retry.onFailure(error);
            }
        }
        throw retry.finalError(error).exception();
    }

    /** Makes one attempt. */
    <Q, R> R attempt(Method<Q, R> method, Q request, long timeoutNanos) {
        int index = choose();
        monitor.onStarted(Thread.currentThread(), broker(index));
        try {
            CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
            return ClientCalls.blockingUnaryCall(channels.to(broker(index)), method.descriptor(), options, request);
        } catch (StatusRuntimeException e) {
            throw onFailure(index, e).exception();
        } finally {
            monitor.onEnded(Thread.currentThread());
        }
    }

    private int choose() {
        ClusterView view = monitor.view();
        if (view != lastView) {
            lastView = view;
            learn(view.endpoints());
        }
        return current.updateAndGet(index -> firstFrom(index, broker -> !view.isFenced(broker)));
    }

    /** Returns {@code index} if no broker is suitable. */
    private int firstFrom(int index, Predicate<Endpoint> suitable) {
        for (int i = 0; i < brokers.size(); i++) {
            if (suitable.test(broker(index + i))) {
                return index + i;
            }
        }
        return index;
    }

    /** Learns the brokers and the leader. */
    public void onDescribed(DescribeStoreResponse store) {
        learn(store.getBrokerEndpointsList().stream().map(Endpoint::parse).toList());
        onLeader(store.getLeaderEndpoint());
    }

    /** Replaces the known brokers. Calls stay with the current broker if it is still among them. */
    private synchronized void learn(List<Endpoint> named) {
        List<Endpoint> all =
                Stream.concat(bootstrap.stream(), named.stream()).distinct().toList();
        if (named.isEmpty() || Set.copyOf(all).equals(Set.copyOf(brokers))) {
            return;
        }
        Endpoint inUse = broker(current.get());
        brokers = all;
        current.set(Math.max(0, all.indexOf(inUse)));
    }

    /** Sends later calls to the store's leader, which saves forwarding them. */
    void onLeader(String endpoint) {
        int index = endpoint.isEmpty() || clock.nanos() - preferLeaderNanos < 0
                ? -1
                : brokers.indexOf(Endpoint.parse(endpoint));
        if (index >= 0) {
            current.set(index);
        }
    }

    private Endpoint broker(int index) {
        List<Endpoint> known = brokers;
        return known.get(Math.floorMod(index, known.size()));
    }

    private FlotillaError onFailure(int index, Exception failure) {
        FlotillaError error = StatusErrors.ofFailure(failure);
        if (error.code().mayPass()) {
            channels.discardUnlessReady(broker(index));
            ClusterView view = monitor.view();
            // A bootstrap address may lead to the fenced broker again.
            current.compareAndSet(
                    index, view.isFenced(broker(index)) ? firstFrom(index + 1, view.endpoints()::contains) : index + 1);
            preferLeaderNanos = clock.nanos() + AVOID_LEADER_NANOS;
        }
        return error;
    }

    /** False if the thread is interrupted. */
    private static boolean pause(long nanos) {
        LockSupport.parkNanos(nanos);
        return !Thread.currentThread().isInterrupted();
    }

    /** Opens no call until the first read. */
    public Watch watch() {
        return new Watch();
    }

    /** A WatchKeys call that is opened again after a failure. One thread, except for {@link #close}. */
    public final class Watch {
        /** A broker responds every 5 s, and reports an outage of the store after 15 s. */
        private static final long SILENCE_NANOS = 20_000_000_000L;

        private final Backoff backoff = backoffs.get();
        private volatile @Nullable BlockingClientCall<?, WatchKeysResponse> call;
        private volatile boolean closed;
        private int index;
        private long heardNanos;

        /**
         * Returns null on timeout or once closed. Throws a FlotillaException if a retry cannot help.
         *
         * @param requests gives the request whenever a call is opened
         */
        public @Nullable WatchKeysResponse read(Supplier<WatchKeysRequest> requests, long deadlineNanos) {
            while (!closed) {
                BlockingClientCall<?, WatchKeysResponse> open = call == null ? open(requests.get()) : call;
                try {
                    long silenceLeftNanos = Math.max(0, heardNanos + SILENCE_NANOS - clock.nanos());
                    WatchKeysResponse response = closed
                            ? null
                            : open.read(
                                    Math.max(1, Math.min(silenceLeftNanos, deadlineNanos - clock.nanos())),
                                    TimeUnit.NANOSECONDS);
                    if (response != null) {
                        heardNanos = clock.nanos();
                        backoff.reset();
                        return response;
                    }
                    reopenAfter(Status.UNAVAILABLE.asException(), deadlineNanos);
                } catch (TimeoutException e) {
                    if (clock.nanos() - heardNanos >= SILENCE_NANOS) {
                        reopenAfter(Status.UNAVAILABLE.asException(), deadlineNanos);
                    }
                } catch (StatusException e) {
                    reopenAfter(e, deadlineNanos);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "interrupted while watching")
                            .exception();
                }
                if (deadlineNanos - clock.nanos() <= 0) {
                    break;
                }
            }
            return null;
        }

        private BlockingClientCall<?, WatchKeysResponse> open(WatchKeysRequest request) {
            index = choose();
            monitor.onStarted(this, broker(index));
            heardNanos = clock.nanos();
            var opened = ClientCalls.blockingV2ServerStreamingCall(
                    channels.to(broker(index)), KvServiceGrpc.getWatchKeysMethod(), CallOptions.DEFAULT, request);
            call = opened;
            return opened;
        }

        private void reopenAfter(StatusException failure, long deadlineNanos) {
            cancel();
            if (!closed) {
                FlotillaError error = onFailure(index, failure);
                if (!error.code().mayPass()) {
                    throw error.exception();
                }
                pause(Math.min(backoff.nextNanos(error), deadlineNanos - clock.nanos()));
            }
        }

        private void cancel() {
            BlockingClientCall<?, WatchKeysResponse> open = call;
            call = null;
            monitor.onEnded(this);
            if (open != null) {
                open.cancel("the watch has ended", null);
            }
        }

        public void close() {
            closed = true;
            cancel();
        }
    }
}
