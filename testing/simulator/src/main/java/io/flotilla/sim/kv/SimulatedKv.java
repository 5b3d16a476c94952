package io.flotilla.sim.kv;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.internal.v1.KvRecord;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.WatchKeysResponse;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.rpc.StubMethod;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Runs the clients of the key-value store in a simulation, and checks their history against the committed log. The
 * history ends when the store's partition is first allowed to lose records.
 */
public final class SimulatedKv implements Predicate {
    /** Name of the count of checked transactions. */
    public static final String TRANSACTIONS = "kv: transactions checked";

    private static final int WRITER_HOST = 900;
    private static final int READER_HOST = 950;

    private final ClientContext context;
    private final CommittedLogs logs;
    private final RunObserver observer;
    private final List<StubClient> processes = new ArrayList<>();
    private final List<WatchKeysResponse> witness = new ArrayList<>();
    private final List<KvCall> calls = new ArrayList<>();

    /** By id, the leases of the committed log. */
    private final Set<Long> leases = new TreeSet<>();

    private KvChecker.Counts counts = new KvChecker.Counts(0, 0, 0, 0, 0, 0);
    private long lastWriteNanos;
    private long snapshots;
    private boolean lossy;

    /** Whether the witness lacks committed records, because the leader's copy on disk is corrupt. */
    private boolean behind;

    public SimulatedKv(ClientContext context, ClusterView cluster) {
        this.context = context;
        this.logs = new CommittedLogs(cluster);
        this.observer = context.checks().observer();
        KvClient.startAll(context.bootstrap().size(), Port::new);
    }

    /**
     * Whether the host's client writes often. Cut off from a deposed leader, it leaves that one free to serve stale
     * reads.
     */
    public static boolean isWriter(int host) {
        return host >= WRITER_HOST && host < READER_HOST;
    }

    public IntStream hosts() {
        return processes.stream().mapToInt(client -> client.process().node());
    }

    private final class Port implements KvPort {
        private final StubClient client;
        private final String name;

        Port(String name) {
            int host = (name.matches("(writer|locker).*") ? WRITER_HOST : READER_HOST) + processes.size();
            this.name = "kv-" + name;
            this.client = new StubClient(context.wire(), context.bootstrap(), host, this.name);
            processes.add(client);
        }

        @Override
        public <Q, R> Runnable call(
                int broker,
                StubMethod<Q, R> method,
                Q request,
                Consumer<R> onResponse,
                Consumer<Optional<FlotillaError>> onClose) {
            StubClient.Call<Q> call = client.call(
                    broker,
                    method.descriptor(),
                    name,
                    onResponse,
                    error -> onClose.accept(error.map(Port::retryBelowLevel)));
            call.send(request);
            call.halfClose();
            return call::cancel;
        }

        /** The clients wait for an upgrade as for an outage. LevelEnforced checks each such refusal. */
        private static FlotillaError retryBelowLevel(FlotillaError error) {
            if (error.code() != ErrorCode.UNSUPPORTED_VERSION) {
                return error;
            }
            return error.outcome() == Outcome.UNKNOWN
                    ? FlotillaError.unknown(ErrorCode.COORDINATOR_NOT_AVAILABLE, error.message())
                    : FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, error.message());
        }

        @Override
        public void after(int ms, Runnable task) {
            client.process().at(ms * World.MS, task);
        }

        @Override
        public long nanos() {
            return context.world().nowNanos();
        }

        @Override
        public RandomGenerator random() {
            return client.random();
        }

        @Override
        public void record(KvCall call) {
            context.world().trace().say(name, "%s", call);
            lastWriteNanos = call.response() instanceof TxnResponse ? call.startNanos() : lastWriteNanos;
            boolean tokensKept = !(call.request() instanceof InitTransactionsRequest)
                    || logs.partitionOf(InternalTopics.TRANSACTION_STATE, KvLocker.TRANSACTIONAL_ID)
                            .filter(logs::isIntact)
                            .isPresent();
            if (!lossy && tokensKept) {
                calls.add(call);
            }
        }
    }

    /** Must run before the other invariants, which would otherwise take the store's trimming for a loss. */
    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        wholeLogs(cluster);
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        logs.partitionOf(InternalTopics.KV, "").ifPresent(partition -> {
            cluster.replicas(partition).stream()
                    .flatMap(replica -> replica.log().stream())
                    .mapToLong(PartitionLog::logStart)
                    .max()
                    .ifPresent(start -> observer.deleting(partition, start));
            logs.poll(partition).forEach(this::onCommitted);
            lossy = !logs.isIntact(partition);
            behind = logs.history(partition).isBehind();
        });
    }

    private void onCommitted(StoredBatch batch) {
        RecordReader reader = RecordReader.of(batch.view());
        while (reader.next()) {
            KvRecord record;
            try {
                record = KvRecord.parseFrom(reader.valueBytes());
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
            KvChange change = record.getChange();
            if (record.hasChange()) {
                witness.add(WatchKeysResponse.newBuilder()
                        .addAllEvents(change.getEventsList())
                        .setRevision(change.getRevision())
                        .build());
                leases.add(change.getGranted().getId());
                leases.removeAll(List.of(0L, change.getEndedLease()));
            }
            snapshots += record.getChunk().getLast() ? 1 : 0;
        }
    }

    /** Describes the lack of a successful transaction since the given time, unless the store may have lost records. */
    public Optional<String> unwritten(long sinceNanos) {
        return lossy || lastWriteNanos >= sinceNanos ? Optional.empty() : Optional.of("no transaction succeeds");
    }

    public void kill() {
        processes.forEach(StubClient::kill);
    }

    /** After {@link #kill}: describes the leases that have not expired. */
    public Optional<String> unexpired() {
        return lossy || behind || leases.isEmpty()
                ? Optional.empty()
                : Optional.of("leases " + leases + " have not expired");
    }

    /**
     * @param complete whether the store is available and its clients are gone, so that the log has all that they saw
     */
    public void checkHistory(boolean complete) {
        counts = KvChecker.check(witness, calls, (rule, text) -> {
            throw new Violation(rule.name(), text);
        });
        if (complete && !lossy && !behind && counts.beyondWitness() > 0) {
            throw new Violation(
                    KvChecker.Rule.KvLinearizable.name(),
                    counts.beyondWitness() + " calls saw a revision that is not committed");
        }
    }

    public void count(BiConsumer<String, Long> count) {
        count.accept(TRANSACTIONS, (long) counts.transactions());
        count.accept("kv: reads checked", (long) counts.reads());
        count.accept("kv: watch updates checked", (long) counts.watchUpdates());
        count.accept("kv: locks acquired", (long) counts.locks());
        count.accept("kv: leases expired", (long) counts.expiredLeases());
        count.accept("kv: snapshots", snapshots);
    }
}
