package io.flotilla.client.internal.transaction;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.batch.Sender;
import io.flotilla.client.internal.group.CoordinatorCall;
import io.flotilla.client.internal.group.CoordinatorSearch;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.transaction.TransactionTransport.NextEpoch;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.v1.LockToken;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a transactional producer, with the states of Kafka's. Every transaction has its own epoch
 * (KIP-890). Requests are retried until they succeed or are rejected, even if their caller has stopped waiting.
 *
 * <p>Thread-safe; only the producer's loop calls {@link #advance}. A method that the state does not allow throws
 * IllegalStateException, or the FlotillaException that put the producer into an error state.
 */
public final class TransactionManager implements Sender.Transaction {
    private static final long NO_TIMEOUT_MS = TimeUnit.DAYS.toMillis(3650);

    private static final Set<ErrorCode> FATAL = EnumSet.of(
            ErrorCode.PRODUCER_FENCED,
            ErrorCode.INVALID_PRODUCER_ID_MAPPING,
            ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
            ErrorCode.UNSUPPORTED_VERSION);

    private static final FlotillaError ABORTED =
            FlotillaError.notApplied(ErrorCode.TRANSACTION_ABORTABLE, "the transaction was aborted");

    private enum State {
        UNINITIALIZED,
        INITIALIZING,
        READY,
        IN_TRANSACTION,
        COMMITTING,
        ABORTING,
        ABORTABLE_ERROR,
        FATAL_ERROR
    }

    /**
     * The manager's dependencies.
     *
     * @param bootstrap chooses the broker for the first request. Called and completed on the loop; never fails
     * @param brokers all known brokers; never empty. Called on the loop
     * @param fenced whether the metadata shows this broker as fenced. Called on the loop
     * @param initialized receives the coordinator that has completed initTransactions. Called on the loop
     * @param wake makes the loop advance
     * @param random not shared with other code
     */
    public record Ports(
            TransactionTransport transport,
            Supplier<CompletableFuture<Endpoint>> bootstrap,
            Supplier<List<Endpoint>> brokers,
            Predicate<Endpoint> fenced,
            Consumer<Endpoint> initialized,
            Runnable wake,
            RandomGenerator random) {}

    /** A call of initTransactions, commitTransaction or abortTransaction. */
    private record Operation(String method, CompletableFuture<Void> result) {}

    private final String id;
    private final Backoff.Limits retries;
    private final Ports ports;
    private final CoordinatorSearch coordinator;
    /** Sent one at a time, so that a retry does not overwrite later offsets. */
    private final Deque<OffsetsRequest> offsets = new ArrayDeque<>();

    private State state = State.UNINITIALIZED;
    private boolean bootstrapped;

    /** The lock that the last call of {@link #init} has tied the producer to. */
    private @Nullable LockToken lock;

    private @Nullable Identity producer;
    /** Set in the two error states. */
    private @Nullable FlotillaError failure;
    /** The operation whose result the application has not yet seen. Until it has, it may only repeat that call. */
    private @Nullable Operation pending;

    private @Nullable EpochRequest request;
    private @Nullable OffsetsRequest lastOffsets;
    /** Whether the transaction has records or offsets. Otherwise it ends without a request. */
    private boolean started;

    private long incompleteRecords;
    /** When the current request counts as stalled. */
    private long stalledAtNanos;

    public TransactionManager(String id, Backoff.Limits retries, Ports ports) {
        this.id = id;
        this.retries = retries;
        this.ports = ports;
        this.coordinator = search((broker, timeoutMs, listener) -> chooseBroker(broker, listener));
    }

    /** No lookup is needed: any live broker forwards the request, and its response names the coordinator. */
    private void chooseBroker(Endpoint next, ResponseListener<Endpoint> listener) {
        var chosen = bootstrapped
                ? CompletableFuture.completedFuture(next)
                : ports.bootstrap().get();
        bootstrapped = true;
        var unused = chosen.thenAccept(broker -> {
            synchronized (this) {
                listener.onResponse(broker);
            }
            ports.wake().run();
        });
    }

    private CoordinatorSearch search(CoordinatorSearch.Lookup lookup) {
        return new CoordinatorSearch(lookup, retries, this::candidates, ports.random());
    }

    private List<Endpoint> candidates() {
        return ClusterView.withoutFenced(ports.brokers().get(), ports.fenced());
    }

    // ---- application threads -------------------------------------------------------------------------------------

    /** Starts or resumes initTransactions. Pass the future to {@link #resultSeen} once it is done. */
    public CompletableFuture<Void> init() {
        return init(null);
    }

    public synchronized CompletableFuture<Void> init(@Nullable LockToken token) {
        lock = token;
        return start("initTransactions", State.UNINITIALIZED, State.INITIALIZING);
    }

    public synchronized void begin() {
        require("beginTransaction", State.READY);
        state = State.IN_TRANSACTION;
    }

    /** Adds a record to the transaction, which cannot end until the matching {@link #onRecordCompleted}. */
    public synchronized void onSend() {
        require("send", State.IN_TRANSACTION);
        started = true;
        incompleteRecords++;
    }

    /** @param error null if the record was acknowledged */
    public synchronized void onRecordCompleted(@Nullable FlotillaError error) {
        incompleteRecords--;
        if (error != null) {
            fail(error);
        }
    }

    /** Adds offsets to the transaction. The future fails with the coordinator's error, or the transaction's. */
    public synchronized CompletableFuture<Void> sendOffsets(
            String group, Committer author, Map<GroupPartition, Committed> committed) {
        require("sendOffsetsToTransaction", State.IN_TRANSACTION);
        CoordinatorSearch search = lastOffsets != null && lastOffsets.group.equals(group)
                ? lastOffsets.search
                : search((broker, timeoutMs, listener) ->
                        ports.transport().findCoordinator(broker, group, timeoutMs, listener));
        lastOffsets = new OffsetsRequest(search, group, author, committed);
        offsets.add(lastOffsets);
        started = true;
        ports.wake().run();
        return lastOffsets.result;
    }

    /** As {@link #init}, for commitTransaction. */
    public synchronized CompletableFuture<Void> commit() {
        return start("commitTransaction", State.IN_TRANSACTION, State.COMMITTING);
    }

    /** As {@link #init}, for abortTransaction. */
    public synchronized CompletableFuture<Void> abort() {
        return start("abortTransaction", state == State.ABORTABLE_ERROR ? state : State.IN_TRANSACTION, State.ABORTING);
    }

    private CompletableFuture<Void> start(String method, State from, State to) {
        if (pending == null || !pending.method().equals(method)) {
            require(method, from);
            state = to;
            failure = null;
            pending = new Operation(method, new CompletableFuture<>());
            ports.wake().run();
        }
        return pending.result();
    }

    private void require(String method, State expected) {
        if (pending != null && state != State.FATAL_ERROR) {
            throw new IllegalStateException("cannot call " + method + ": " + pending.method()
                    + " is in progress or has timed out; call it until it succeeds or fails");
        } else if (state != expected && failure != null) {
            throw FlotillaError.notApplied(failure.code(), failure.message()).exception();
        } else if (state != expected) {
            throw new IllegalStateException("cannot call " + method + " for transactional.id '" + id + "': "
                    + switch (state) {
                        case UNINITIALIZED -> "call initTransactions first";
                        case READY ->
                            expected == State.UNINITIALIZED
                                    ? "it is already initialized"
                                    : "call beginTransaction first";
                        default -> "a transaction is open";
                    });
        }
    }

    /** Reports that the application has the result of this future, and may therefore call other methods. */
    public synchronized void resultSeen(CompletableFuture<Void> result) {
        if (pending != null && pending.result().equals(result)) {
            pending = null;
        }
    }

    /** The last error of the request that is being retried; null if there is none. */
    public synchronized @Nullable FlotillaError lastError() {
        CoordinatorCall call = currentCall();
        return call == null ? null : call.lastError();
    }

    private @Nullable CoordinatorCall currentCall() {
        return request == null ? offsets.peek() : request;
    }

    /** Aborts the open transaction, unless it is already ending. The future is done once it has ended. */
    public synchronized CompletableFuture<Void> finish() {
        if (state == State.IN_TRANSACTION || state == State.ABORTABLE_ERROR) {
            pending = null;
            return abort();
        }
        return pending == null || state == State.INITIALIZING
                ? CompletableFuture.completedFuture(null)
                : pending.result();
    }

    // ---- the loop ------------------------------------------------------------------------------------------------

    @Override
    public String id() {
        return id;
    }

    @Override
    public synchronized Identity producer() {
        return Objects.requireNonNull(producer);
    }

    @Override
    public synchronized boolean isFlushing() {
        return state == State.COMMITTING || !offsets.isEmpty();
    }

    @Override
    public synchronized boolean isStalled(long now) {
        CoordinatorCall call = currentCall();
        return call != null && call.isStarted() && now - stalledAtNanos >= 0;
    }

    /** An abort need not wait for requests in flight, because it fences their epoch. */
    @Override
    public synchronized @Nullable FlotillaError discardReason() {
        return state == State.ABORTING ? ABORTED : failure;
    }

    /**
     * Sends the requests that are due. Call after the sender has advanced. Returns nanoseconds until the next timer.
     */
    public synchronized long advance(long now) {
        FlotillaError reason = discardReason();
        while (reason != null && !offsets.isEmpty()) {
            offsets.remove().result.completeExceptionally(reason.exception());
        }
        OffsetsRequest next = offsets.peek();
        if (next != null) {
            return advance(next, next.search, now);
        }
        boolean ends = (state == State.COMMITTING || state == State.ABORTING) && incompleteRecords == 0;
        if (ends && !started) {
            complete(State.READY, null);
        } else if (request == null && (ends || state == State.INITIALIZING)) {
            request = new EpochRequest();
        }
        return request == null ? Long.MAX_VALUE : advance(request, coordinator, now);
    }

    private long advance(CoordinatorCall call, CoordinatorSearch search, long now) {
        if (!call.isStarted()) {
            search.forgetIf(ports.fenced());
            stalledAtNanos = now + Sender.SUSPECT_AFTER_NANOS;
        }
        long wait = Math.min(call.advance(now), search.advance(now));
        return stalledAtNanos - now > 0 ? Math.min(wait, stalledAtNanos - now) : wait;
    }

    /** Handles a record or offsets that have failed. */
    private void fail(FlotillaError error) {
        if (FATAL.contains(error.code())) {
            failFatally(error);
        } else if (state == State.IN_TRANSACTION || state == State.COMMITTING) {
            failure = FlotillaError.notApplied(
                    ErrorCode.TRANSACTION_ABORTABLE, "call abortTransaction, because a write failed with " + error);
            complete(State.ABORTABLE_ERROR, failure);
        }
        ports.wake().run();
    }

    /** Fails the pending operation and all later calls. */
    public synchronized void failFatally(FlotillaError error) {
        if (state != State.FATAL_ERROR) {
            failure = state == State.COMMITTING && request != null && request.mayBeApplied()
                    ? FlotillaError.unknown(error.code(), error.message() + "; the last transaction may have committed")
                    : FlotillaError.notApplied(error.code(), error.message());
            complete(State.FATAL_ERROR, failure);
            while (!offsets.isEmpty()) {
                offsets.remove().result.completeExceptionally(failure.exception());
            }
        }
    }

    private void complete(State next, @Nullable FlotillaError error) {
        state = next;
        request = null;
        started &= next != State.READY;
        if (pending != null && error == null) {
            pending.result().complete(null);
        } else if (pending != null && error != null) {
            pending.result().completeExceptionally(error.exception());
        }
    }

    /** InitTransactions or EndTransaction, which both return the next epoch. */
    private final class EpochRequest extends CoordinatorCall implements ResponseListener<NextEpoch> {
        EpochRequest() {
            super(coordinator, new Backoff(retries, ports.random()::nextDouble), NO_TIMEOUT_MS);
        }

        boolean mayBeApplied() {
            return retry.mayBeApplied();
        }

        @Override
        protected void send(Endpoint broker, long timeoutMs) {
            if (state == State.INITIALIZING) {
                ports.transport().init(broker, lock, timeoutMs, this);
            } else {
                ports.transport().end(broker, producer(), state == State.COMMITTING, timeoutMs, this);
            }
        }

        @Override
        public void onResponse(NextEpoch response) {
            synchronized (TransactionManager.this) {
                if (request == this) {
                    producer = response.producer();
                    coordinator.useHint(response.coordinator());
                    if (state == State.INITIALIZING) {
                        coordinator.cached().ifPresent(ports.initialized());
                    }
                    complete(State.READY, null);
                }
            }
        }

        @Override
        public void failed(FlotillaError error) {
            synchronized (TransactionManager.this) {
                super.failed(error);
                coordinator.forgetIf(ports.fenced()); // the hint of a broker whose metadata lags
            }
        }

        @Override
        protected void end(FlotillaError error) {
            if (state == State.INITIALIZING) {
                complete(State.UNINITIALIZED, error);
            } else {
                failFatally(error);
            }
        }
    }

    /** One call of sendOffsetsToTransaction. */
    private final class OffsetsRequest extends CoordinatorCall implements ResponseListener<CommitErrors> {
        private final CoordinatorSearch search;
        private final String group;
        private final Committer author;
        private final Map<GroupPartition, Committed> committed;
        private final CompletableFuture<Void> result = new CompletableFuture<>();

        OffsetsRequest(
                CoordinatorSearch search, String group, Committer author, Map<GroupPartition, Committed> committed) {
            super(search, new Backoff(retries, ports.random()::nextDouble), NO_TIMEOUT_MS);
            this.search = search;
            this.group = group;
            this.author = author;
            this.committed = committed;
        }

        @Override
        protected void send(Endpoint broker, long timeoutMs) {
            ports.transport()
                    .commitOffsets(
                            new GroupTransport.Call(broker, group, timeoutMs), producer(), author, committed, this);
        }

        @Override
        public void onResponse(CommitErrors response) {
            synchronized (TransactionManager.this) {
                if (!response.errors().isEmpty()) {
                    failed(response.errors().values().iterator().next());
                } else if (offsets.remove(this)) {
                    result.complete(null);
                }
            }
        }

        @Override
        public void failed(FlotillaError error) {
            synchronized (TransactionManager.this) {
                super.failed(error);
                search.forgetIf(ports.fenced());
            }
        }

        @Override
        protected boolean isRetriable(FlotillaError error) {
            return error.code().mayPass() && error.code().kind() != ErrorKind.NOT_FOUND;
        }

        @Override
        protected void end(FlotillaError error) {
            if (offsets.remove(this)) {
                fail(error);
                result.completeExceptionally(error.exception());
            }
        }
    }
}
