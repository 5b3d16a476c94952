package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.replication.isr.ProposalOutcome;
import io.flotilla.broker.replication.isr.ReplicaView;
import io.flotilla.broker.replication.partition.context.Compressors;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.follower.FollowerAssignment;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.Cancellation;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.testsupport.ManualClock;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A real partition on broker 1. The test plays the clients, the other brokers and the controller. */
final class PartitionFixture implements LastContactTimes, PartitionListener {
    static final long MS = 1_000_000L;
    static final int EPOCH = 7;
    static final long FREE_BYTES_MIN = 4_000;
    private static final long BROKER_EPOCH = 100;

    final RecordingTransactionClient transactions = new RecordingTransactionClient();
    final ManualClock clock = new ManualClock();
    final RestartableLog storage;
    final List<IsrProposal> proposals = new ArrayList<>();
    final List<Consumer<ProposalOutcome>> outcomes = new ArrayList<>();
    final List<ReplicaRequest> sent = new ArrayList<>();
    final List<String> events = new ArrayList<>();
    /** The metrics callbacks, as text. */
    final List<String> traffic = new ArrayList<>();

    /** Tasks of the validator threads; the test runs them. */
    final ArrayDeque<Runnable> validations = new ArrayDeque<>();

    final ArrayDeque<Runnable> largeValidations = new ArrayDeque<>();

    final ArrayDeque<Runnable> compressions = new ArrayDeque<>();
    final Compressors compressors = new Compressors(compressions::add, 2, 64 << 20);
    final ArrayDeque<Runnable> diskReads = new ArrayDeque<>();
    final LogReaders readers = new LogReaders(diskReads::add, clock);
    final PartitionLoop loop;
    final Partition partition;
    final Flusher flusher;
    final DirectorySpace space;
    Consumer<TieredLeader> tiering = leader -> {};
    SchemaIdChecker schemas = SchemaIdChecker.ACCEPT_ALL;
    long generation;
    private final ArrayDeque<Runnable> syncs = new ArrayDeque<>();
    private final ArrayDeque<Runnable> logFiles = new ArrayDeque<>();
    private boolean syncsHeld;
    private boolean filesHeld;
    private boolean readsHeld;
    private long controllerHeardAtNanos;
    private CommittedPartition committed = new CommittedPartition(EPOCH, 0, List.of(), List.of(), 1);

    PartitionFixture(Durability durability) {
        this(durability, new RestartableLog("disk"), null);
    }

    private PartitionFixture(Durability durability, RestartableLog storage, @Nullable PartitionLoop sharedLoop) {
        this.storage = storage;
        flusher = new Flusher(syncs::add, storage.health(), () -> {});
        space = new DirectorySpace(storage.disk(), FREE_BYTES_MIN);
        loop = sharedLoop != null ? sharedLoop : new PartitionLoop(new LoopSettings(64, 64, 50 * MS), clock);
        PartitionServices ports = new PartitionServices(
                1,
                clock,
                (id, proposal, outcome) -> {
                    proposals.add(proposal);
                    outcomes.add(outcome);
                },
                new DirectLink((leader, id, params) -> sent.add(params)),
                (broker, epoch) -> true,
                this,
                new ReplicaSessionIds(),
                new RejectedProducers.Shared(),
                (broker, listener) -> "host" + broker + ":9092",
                this,
                readers,
                logFiles::add,
                new Validators(validations::add, largeValidations::add, compressors),
                (topic, validation, ids) -> schemas.check(topic, validation, ids),
                transactions,
                leader -> tiering.accept(leader));
        PartitionConfig config = new PartitionConfig(
                new PartitionId(new TopicId(new UUID(1, 1)), 0),
                "orders",
                storage.log(),
                flusher,
                space,
                loop,
                ports,
                PartitionSettings.defaults());
        partition = new Partition(config, new PartitionTopicConfig(durability, 1_000));
        controllerHeardAtNanos = clock.nanos();
    }

    static PartitionFixture synced() {
        return new PartitionFixture(Durability.SYNCED);
    }

    /** Crashes the broker, and restarts it on the same disk. */
    static PartitionFixture restartedFrom(PartitionFixture before) {
        before.storage.crash(new Random(7));
        return new PartitionFixture(Durability.SYNCED, before.storage, null);
    }

    /** Another partition on the same loop. */
    PartitionFixture neighbour() {
        return new PartitionFixture(Durability.SYNCED, new RestartableLog("other"), loop);
    }

    static PartitionFixture replicated() {
        return new PartitionFixture(Durability.REPLICATED);
    }

    // ---- metadata ------------------------------------------------------------------------------------------------

    PartitionFixture leads(Integer... isr) {
        return leadsIn(EPOCH, isr);
    }

    PartitionFixture leadsIn(int epoch, Integer... isr) {
        return leadsWith(epoch, 0, 2, isr);
    }

    PartitionFixture leadsWith(int epoch, int partitionEpoch, int minIsr, Integer... isr) {
        List<ReplicaView> replicas =
                List.of(new ReplicaView(1, 41, 101), new ReplicaView(2, 42, 102), new ReplicaView(3, 43, 103));
        committed = new CommittedPartition(epoch, partitionEpoch, replicas, List.of(isr), minIsr);
        partition.becomeLeader(committed, BROKER_EPOCH + 1);
        return settle();
    }

    /** Commits the last proposal and applies it. */
    PartitionFixture controllerAgrees() {
        IsrProposal proposal = proposals.get(proposals.size() - 1);
        outcomes.get(outcomes.size() - 1).accept(ProposalOutcome.ACCEPTED);
        return leadsWith(
                committed.leaderEpoch(),
                committed.partitionEpoch() + 1,
                committed.minIsr(),
                proposal.brokerIds().toArray(Integer[]::new));
    }

    PartitionFixture follows(int leader, int epoch) {
        partition.becomeFollower(new FollowerAssignment(leader, epoch, 0, 41));
        return settle();
    }

    // ---- clients -------------------------------------------------------------------------------------------------

    RecordingCallback<AppendResult> produce(Acks acks, long... values) {
        return produce(acks, TestBatches.of(values));
    }

    RecordingCallback<AppendResult> produce(Acks acks, ByteBuffer batches) {
        return produce(acks, batches, 30_000);
    }

    RecordingCallback<AppendResult> produce(Acks acks, ByteBuffer batches, long timeoutMs) {
        RecordingCallback<AppendResult> callback = submit(acks, batches, timeoutMs);
        settle();
        while (!validations.isEmpty()) {
            validations.remove().run();
            settle();
        }
        return callback;
    }

    /** Queues an append without running the loop. */
    RecordingCallback<AppendResult> submit(Acks acks, ByteBuffer batches, long timeoutMs) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        partition.append(new AppendRequest(caller(timeoutMs), Partition.ANY_EPOCH, acks, batches), callback);
        return callback;
    }

    /** From a Kafka client. */
    RecordingCallback<AppendResult> produceConverted(ByteBuffer batch, boolean mayStartAtAnySequence) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        var converted = new AppendRequest.KafkaOrigin(batch.remaining(), null, () -> mayStartAtAnySequence, false);
        partition.append(
                new AppendRequest(caller(1_000), Partition.ANY_EPOCH, Acks.ALL, batch, null, converted, null),
                callback);
        settle();
        return callback;
    }

    /** A transactional batch of a producer that takes a new epoch for each transaction. */
    RecordingCallback<AppendResult> produceTransactional(ByteBuffer batch) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        var transaction = new AppendRequest.Transactional("id", false);
        partition.append(
                new AppendRequest(caller(30_000), Partition.ANY_EPOCH, Acks.ALL, batch, null, null, transaction),
                callback);
        settle();
        return callback;
    }

    RecordingCallback<AppendResult> writeMarker(TransactionMarker marker) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        partition.writeMarker(marker, caller(30_000), callback);
        settle();
        return callback;
    }

    /** With an explicit leader epoch. */
    RecordingCallback<AppendResult> produceIn(int epoch, ByteBuffer batches) {
        RecordingCallback<AppendResult> callback = new RecordingCallback<>();
        partition.append(new AppendRequest(caller(1_000), epoch, Acks.ALL, batches), callback);
        settle();
        return callback;
    }

    private CallContext caller(long timeoutMs) {
        return new CallContext("anonymous", "test", "", "CLIENT", clock.nanos() + timeoutMs * MS, "");
    }

    RecordingCallback<FetchResult> consume(long offset, long waitMs) {
        RecordingCallback<FetchResult> callback = new RecordingCallback<>();
        consume(offset, waitMs, 1, callback);
        return callback;
    }

    Cancellation consume(long offset, long waitMs, int minBytes, RecordingCallback<FetchResult> callback) {
        FetchParams params =
                new FetchParams(Partition.ANY_EPOCH, offset, 1 << 20, minBytes, clock.nanos() + waitMs * MS, 1 << 20);
        Cancellation cancellation = partition.fetch(params, callback);
        settle();
        return cancellation;
    }

    RecordingCallback<OffsetSearch> findOffset(OffsetSpec spec) {
        RecordingCallback<OffsetSearch> callback = new RecordingCallback<>();
        partition.findOffset(new OffsetSearchParams(Partition.ANY_EPOCH, spec, 0, Long.MAX_VALUE), callback);
        settle();
        return callback;
    }

    // ---- replicas ------------------------------------------------------------------------------------------------

    RecordingCallback<ReplicaResponse> fetchedBy(int follower, long logEnd, int lastEpoch) {
        return fetchedBy(follower, logEnd, lastEpoch, 0);
    }

    RecordingCallback<ReplicaResponse> fetchedBy(int follower, long logEnd, int lastEpoch, long seenRound) {
        ReplicaRequestType type = new ReplicaRequestType.Fetch(logEnd, logEnd, lastEpoch, 0, 1 << 20);
        return handles(follower, new ReplicaRequest(committed.leaderEpoch(), 40 + follower, 1, seenRound, type));
    }

    /** A fetch by a follower with this durable log start offset. */
    RecordingCallback<ReplicaResponse> fetchedFrom(int follower, long logStart, long logEnd) {
        ReplicaRequestType type =
                new ReplicaRequestType.Fetch(logEnd, logEnd, committed.leaderEpoch(), logStart, 1 << 20);
        return handles(follower, new ReplicaRequest(committed.leaderEpoch(), 40 + follower, 1, 0, type));
    }

    /** A follower reports a new offset without fetching. */
    PartitionFixture reports(int follower, long reportedOffset) {
        ReplicaRequestType type = new ReplicaRequestType.Report(reportedOffset);
        handles(follower, new ReplicaRequest(committed.leaderEpoch(), 40 + follower, 1, 0, type));
        return this;
    }

    RecordingCallback<Long> deletesBelow(long offset, long timeoutMs) {
        RecordingCallback<Long> callback = new RecordingCallback<>();
        partition.deleteRecords(new DeleteRecordsParams(offset, clock.nanos() + timeoutMs * MS), callback);
        settle();
        return callback;
    }

    RecordingCallback<ReplicaResponse> handles(int follower, ReplicaRequest params) {
        RecordingCallback<ReplicaResponse> callback = new RecordingCallback<>();
        partition.onReplicaRequest(stream(follower), params, callback);
        settle();
        return callback;
    }

    static FollowerStream stream(int follower) {
        return new FollowerStream(follower, BROKER_EPOCH + follower, 1);
    }

    /** Delivers a leader's response to the last fetch. */
    PartitionFixture receives(int leader, long highWatermark, ByteBuffer batches) {
        return receives(leader, lastFetchRequest(), highWatermark, null, batches);
    }

    PartitionFixture diverges(int leader, int epoch, long endOffset) {
        return receives(leader, lastFetchRequest(), 0, new EpochEnd(epoch, endOffset), ByteBuffer.allocate(0));
    }

    /** Delivers a response to the last fetch, with the leader's log start offset. */
    PartitionFixture receivesWithLogStart(int leader, long logStart, long highWatermark) {
        return receivesWithLogStart(leader, logStart, highWatermark, ByteBuffer.allocate(0));
    }

    PartitionFixture receivesWithLogStart(int leader, long logStart, long highWatermark, ByteBuffer batches) {
        ReplicaRequest to = lastFetchRequest();
        ReplicaResponseHeader header = new ReplicaResponseHeader(
                to.leaderEpoch(), to.session(), to.fetchOffset(), highWatermark, logStart, 0, null, null, null);
        partition.onResponse(leader, new ReceivedResponse(header, batches), () -> {});
        return settle();
    }

    PartitionFixture receives(
            int leader, ReplicaRequest to, long highWatermark, @Nullable EpochEnd diverging, ByteBuffer batches) {
        ReplicaResponseHeader header = new ReplicaResponseHeader(
                to.leaderEpoch(), to.session(), to.fetchOffset(), highWatermark, 0, 0, diverging, null, null);
        partition.onResponse(leader, new ReceivedResponse(header, batches), () -> {});
        return settle();
    }

    /** Delivers a response to the last fetch, from a leader that may have removed the markers below its watermark. */
    PartitionFixture receivesWithoutMarkers(int leader, long highWatermark, ByteBuffer batches) {
        ReplicaRequest to = lastFetchRequest();
        ReplicaResponseHeader header = new ReplicaResponseHeader(
                to.leaderEpoch(),
                to.session(),
                to.fetchOffset(),
                highWatermark,
                0,
                0,
                null,
                null,
                null,
                null,
                false,
                highWatermark,
                TrashMark.NONE);
        partition.onResponse(leader, new ReceivedResponse(header, batches), () -> {});
        return settle();
    }

    ReplicaRequest lastSent() {
        return sent.get(sent.size() - 1);
    }

    private ReplicaRequest lastFetchRequest() {
        for (int i = sent.size() - 1; i >= 0; i--) {
            if (sent.get(i).type() instanceof ReplicaRequestType.Fetch) {
                return sent.get(i);
            }
        }
        throw new AssertionError("no fetch was sent");
    }

    ReplicaRequestType.Fetch lastFetch() {
        return (ReplicaRequestType.Fetch) lastFetchRequest().type();
    }

    // ---- time and disk -------------------------------------------------------------------------------------------

    PartitionFixture holdingSyncs() {
        syncsHeld = true;
        return this;
    }

    PartitionFixture syncsFinish() {
        syncsHeld = false;
        return settle();
    }

    /** Blocks or unblocks background file operations, such as segment deletion. */
    PartitionFixture holdingFiles(boolean held) {
        filesHeld = held;
        return settle();
    }

    /** Blocks or unblocks the reads of records that are not cached. */
    PartitionFixture holdingReads(boolean held) {
        readsHeld = held;
        return settle();
    }

    PartitionFixture after(long ms) {
        for (long left = ms; left > 0; left -= 50) {
            clock.passMs(Math.min(50, left));
            settle();
        }
        return this;
    }

    PartitionFixture controllerHeard() {
        controllerHeardAtNanos = clock.nanos();
        return this;
    }

    PartitionFixture settle() {
        boolean busy = true;
        while (busy) {
            busy = loop.runOne() > 0;
            while (!readsHeld && !diskReads.isEmpty()) {
                diskReads.remove().run();
                busy = true;
            }
            while (!syncsHeld && !syncs.isEmpty()) {
                syncs.remove().run();
                busy = true;
            }
            while (!syncsHeld && !filesHeld && !logFiles.isEmpty()) {
                logFiles.remove().run();
                busy = true;
            }
        }
        return this;
    }

    PartitionLog log() {
        return storage.log();
    }

    PartitionStatus status() {
        return partition.status();
    }

    @Override
    public long confirmedGeneration() {
        return generation;
    }

    @Override
    public long controllerHeardAtNanos() {
        return controllerHeardAtNanos;
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        return Long.MIN_VALUE;
    }

    @Override
    public void onOffline(PartitionId id, DiskException cause) {
        events.add("offline");
    }

    @Override
    public void onCorrupt(PartitionId id, LogCorruption corruption) {
        events.add("corrupt at " + corruption.offset());
    }

    @Override
    public void onDiskFull(PartitionId full, DiskException cause) {
        events.add("full");
    }

    @Override
    public void onCommittedTruncated(PartitionId id, long offset, long highWatermark) {
        events.add("committed truncated at " + offset + " below " + highWatermark);
    }

    @Override
    public void onResponseDiscarded(PartitionId id, String reason) {
        events.add("discarded: " + reason);
    }

    @Override
    public void onAppended(PartitionId partition, long records, int bytes) {
        traffic.add("appended " + records + " records, " + bytes + " bytes");
    }

    @Override
    public void onReplicated(int bytes) {
        traffic.add("replicated " + bytes + " bytes");
    }

    @Override
    public void onIsrResized(int growth) {
        traffic.add("isr grew by " + growth);
    }
}
