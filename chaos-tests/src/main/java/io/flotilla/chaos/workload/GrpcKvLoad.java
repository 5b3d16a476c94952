package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.flotilla.sim.kv.KvCall;
import io.flotilla.sim.kv.KvClient;
import io.flotilla.sim.kv.KvPort;
import io.flotilla.sim.rpc.StubMethod;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Runs the simulator's clients of the key-value store on real stubs, with a witness that watches every change. */
final class GrpcKvLoad implements KvPort {
    private static final long END_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** For the calls in flight. Any that take longer are not recorded. */
    private static final int LAST_CALLS_MS = 2_000;

    private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
    private final Load load;
    private final GrpcBrokers brokers;
    private final Clock clock;
    private final RandomGenerator random;
    private final int process;
    private final List<KvClient> clients;

    private volatile boolean recordsClients = true;

    /** The store's revision after the last recorded call, and the witness's. */
    private volatile long seenRevision = Long.MAX_VALUE;

    private volatile long witnessedRevision;

    /** When the last transaction that got a response started. */
    private volatile long writtenNanos = Long.MIN_VALUE;

    GrpcKvLoad(Load load, GrpcBrokers brokers, int brokerCount, Clock clock, RandomGenerator random) {
        this.load = load;
        this.brokers = brokers;
        this.clock = clock;
        this.random = random;
        this.process = load.newProcess(Workload.KV);
        KvClient.startWitness(this);
        this.clients = KvClient.startAll(brokerCount, name -> this);
    }

    /** Lets a write succeed, stops the clients, and waits until the witness has seen all that they have. */
    void end() {
        long endingNanos = clock.nanos();
        await(() -> writtenNanos > endingNanos);
        clients.forEach(KvClient::stop);
        load.pause(LAST_CALLS_MS);
        after(0, this::readRevision);
        await(() -> witnessedRevision >= seenRevision);
        loop.shutdownNow();
    }

    /** After a timeout, the checker reports what is missing. */
    private void await(BooleanSupplier condition) {
        long startNanos = clock.nanos();
        while (!condition.getAsBoolean() && clock.nanos() - startNanos < END_NANOS) {
            load.pause(100);
        }
    }

    private void readRevision() {
        recordsClients = false;
        call(
                random.nextInt(100),
                new StubMethod<>(KvServiceGrpc.getDescribeStoreMethod()),
                DescribeStoreRequest.getDefaultInstance(),
                store -> seenRevision = store.getRevision(),
                error -> error.ifPresent(cause -> after(100, this::readRevision)));
    }

    @Override
    public <Q, R> Runnable call(
            int broker,
            StubMethod<Q, R> method,
            Q request,
            Consumer<R> onResponse,
            Consumer<Optional<FlotillaError>> onClose) {
        ClientCall<Q, R> call = brokers.channel(broker).newCall(method.descriptor(), CallOptions.DEFAULT);
        ClientCalls.asyncServerStreamingCall(call, request, new StreamObserver<>() {
            @Override
            public void onNext(R response) {
                after(0, () -> onResponse.accept(response));
            }

            @Override
            public void onError(Throwable failure) {
                after(0, () -> {
                    // The clients end their own streams by cancelling them.
                    if (Status.fromThrowable(failure).getCode() != Status.Code.CANCELLED) {
                        load.recordHandledError(process, failure.toString());
                    }
                    onClose.accept(Optional.of(StatusErrors.ofFailure(failure)));
                });
            }

            @Override
            public void onCompleted() {
                after(0, () -> onClose.accept(Optional.empty()));
            }
        });
        return () -> call.cancel("cancelled by the application", null);
    }

    @Override
    public void after(int ms, Runnable task) {
        try {
            var unused = loop.schedule(
                    () -> {
                        try {
                            task.run();
                        } catch (RuntimeException e) { // its client stops; the checker reports it
                            load.history().write(process, OpType.INFO, Act.KV, List.of(new Mop.Failure(e.toString())));
                        }
                    },
                    ms,
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException ended) {
            // The load has ended.
        }
    }

    @Override
    public long nanos() {
        return clock.nanos();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void record(KvCall call) {
        boolean witness = call.request() instanceof WatchKeysRequest watch
                && watch.getKey().isEmpty();
        if (witness || recordsClients) {
            load.history()
                    .write(
                            process,
                            OpType.INFO,
                            Act.KV,
                            List.of(new Mop.KvCall(
                                    call.request()
                                            .getDescriptorForType()
                                            .getName()
                                            .replace("Request", ""),
                                    KvCall.text(call.request()),
                                    call.response() == null ? "" : "{" + KvCall.text(call.response()) + "}",
                                    call.notApplied(),
                                    call.startNanos(),
                                    call.endNanos())));
        }
        if (witness && call.response() instanceof WatchKeysResponse update) {
            witnessedRevision = update.getRevision();
        } else if (call.response() instanceof TxnResponse) {
            writtenNanos = Math.max(writtenNanos, call.startNanos());
        }
    }
}
