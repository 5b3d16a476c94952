package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.FetchApi;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.QuotaKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One fetch request. It polls the active partitions of its session. If they have less than {@code min_bytes}, it waits
 * until a partition changes, then polls again. One thread at a time runs it: the connection's event loop, or a reader
 * thread once a step may block.
 */
public final class PendingFetch {
    private static final short TOPIC_ID_VERSION = 13;
    private static final long MEMORY_RETRY_MS = 50;

    /** No watch reports new metadata or the loss of the controller, so a long wait checks for them this often. */
    private static final long RECHECK_MS = 1_000;

    /** How long past its max_wait_ms a fetch skips batches without records. Well below clients' request timeouts. */
    private static final long SKIP_MS_MAX = 5_000;

    /** How long past its max_wait_ms a fetch that has records waits for the disk to add further partitions. */
    private static final long DISK_WAIT_MS_MAX = 5_000;

    /** More would be evicted from the cache before a slow consumer of many partitions had read them. */
    private static final int DOWNLOADS_MAX = 32;

    private final KafkaContext context;
    private final FetchApi api;
    private final FetchSessionCache sessions;
    private final FetchRotation rotation;
    private final StoredRecords.Factory records;
    private final ScheduledExecutorService loop;
    private final FetchRequestData body;
    private final short version;
    private final CallContext caller;
    private final FetchSession session;
    private final long arrivedNanos;

    /** One for each active partition of the session, in read order. */
    private final List<FetchedPartition> partitions = new ArrayList<>();

    private final FetchResponseData response = new FetchResponseData();
    private final CompletableFuture<FetchResponseData> result = new CompletableFuture<>();

    /** Completed to end the current wait. */
    private volatile CompletableFuture<@Nullable Void> wakeUp = new CompletableFuture<>();

    private volatile Future<?> diskRead = CompletableFuture.completedFuture(null);

    /** Whether the current step runs on a reader, where it may take long. */
    private boolean onReader;

    /** Reading their {@link CommittedLog} directly has failed, so their loops read them until a round completes. */
    private final Set<FetchedPartition> readFailed = new HashSet<>();

    /** The remote chunks that the last poll lacked. The first to arrive ends the wait. */
    private final List<CompletableFuture<?>> downloads = new ArrayList<>();

    /** The available bytes on disk minus those of the response that count toward min_bytes, as of the last read. */
    private long framingBytes;

    private PendingFetch(
            KafkaContext context,
            FetchApi api,
            FetchSessionCache sessions,
            FetchRotation rotation,
            StoredRecords.Factory records,
            ScheduledExecutorService loop,
            KafkaRequest request,
            CallContext caller,
            FetchSession session) {
        this.context = context;
        this.api = api;
        this.sessions = sessions;
        this.rotation = rotation;
        this.records = records;
        this.loop = loop;
        this.body = request.body(FetchRequestData.class);
        this.version = request.version();
        this.caller = caller;
        this.session = session;
        this.arrivedNanos = context.nowNanos();
    }

    /** Called on the connection's event loop. Cancel the result to stop waiting, which closes the session. */
    public static CompletableFuture<FetchResponseData> start(
            KafkaContext context,
            FetchApi api,
            FetchSessionCache sessions,
            FetchRotation rotation,
            StoredRecords.Factory records,
            ScheduledExecutorService loop,
            KafkaRequest request,
            CallContext caller) {
        FetchRequestData body = request.body(FetchRequestData.class);
        if (body.replicaId() >= 0 || body.replicaState().replicaId() >= 0) {
            throw new InvalidFrameException("Kafka brokers cannot replicate from Flotilla");
        }
        FetchSessionCache.Opened opened =
                sessions.open(body, request.version() >= TOPIC_ID_VERSION, caller.principal());
        FetchSession session = opened.session();
        if (session == null) {
            return CompletableFuture.completedFuture(
                    new FetchResponseData().setErrorCode(opened.error().code()));
        }
        var fetch = new PendingFetch(context, api, sessions, rotation, records, loop, request, caller, session);
        var unused = fetch.result.whenComplete((done, failure) -> {
            fetch.wakeUp.complete(null);
            fetch.diskRead.cancel(false);
        });
        fetch.run(fetch::poll);
        return fetch.result;
    }

    private void poll() {
        if (result.isDone()) {
            abort();
            return;
        }
        boolean mayBeIsolated = context.apis().isolation().isControllerSilent();
        if (mayBeIsolated) {
            session.activateAll();
        }
        session.revalidate(
                context.apis().metadata().changesSince(session.revision(), session.size()),
                !body.rackId().isEmpty(),
                context.authorizer().versionFor(caller.principal()),
                caller.host());
        var limits = FetchReader.Limits.of(context, body.maxBytes(), caller, records.memory());
        var round = new Round(limits);
        boolean onLoop = mayBeIsolated || !readFailed.isEmpty();
        long nowNanos = context.nowNanos();
        boolean wantsAppendTimes = MirrorTag.APPEND_TIMES.in(body).isPresent();
        partitions.clear();
        downloads.clear();
        for (SessionPartition wanted : session.activePartitions()) {
            FetchedPartition partition = wanted.fetched == null
                    ? new FetchedPartition(
                            wanted, version, body.isolationLevel() == IsolationLevel.READ_COMMITTED.id(), body.rackId())
                    : wanted.fetched;
            wanted.fetched = partition;
            partition.wantsAppendTimes = wantsAppendTimes;
            partitions.add(partition);
            if (!wanted.idle) {
                Poll poll = round.add(partition);
                api.poll(
                        partition.poll(limits.sliceBytes(), onLoop, readFailed.contains(partition)),
                        caller,
                        nowNanos,
                        wanted.watch,
                        poll);
            }
        }
        round.onSubmitted();
    }

    private void onPolled(FetchReader.Limits limits, List<FetchedPartition> ready) {
        long availableBytes = availableBytes();
        long waitMs = remainingWaitMs();
        if (result.isDone()) {
            abort();
        } else if (context.security().quotas().delayNanos(caller, QuotaKey.Type.CONSUMER_BYTE_RATE) > 0) {
            release(); // muting alone would not slow a client that reconnects
            respondThrottled();
        } else if (waitMs > 0
                && availableBytes - framingBytes < Math.min(body.minBytes(), limits.bufferBytes())
                && session.size() > 0
                && partitions.stream().noneMatch(FetchedPartition::isComplete)) {
            release();
            await(Math.min(waitMs, RECHECK_MS));
        } else if (availableBytes == 0) {
            release();
            respond();
        } else {
            read(new FetchReader(context, records, version, limits, ready), limits);
        }
    }

    private long availableBytes() {
        return partitions.stream().mapToLong(FetchedPartition::availableBytes).sum();
    }

    private long remainingWaitMs() {
        return body.maxWaitMs() - TimeUnit.NANOSECONDS.toMillis(context.nowNanos() - arrivedNanos);
    }

    private void read(FetchReader reader, FetchReader.Limits limits) {
        if (result.isDone()) {
            abort();
            return;
        }
        LogReaders readers = context.data().readers();
        Runnable nextStep = () -> read(reader, limits);
        switch (reader.step(!onReader, remainingWaitMs() > -DISK_WAIT_MS_MAX)) {
            case DONE -> {
                rotation.onServed(reader.served());
                rotation.active = reader.isCutShort();
                onRead(reader.sizeBytes(), limits.bufferBytes());
            }
            case PAUSED -> continueOn(readers.executor(reader.current().slice()), nextStep);
            case NEEDS_SLICE -> {
                CompletableFuture<@Nullable LogSlice> read =
                        reader.current().openNextSlice(readers, limits.sliceBytes());
                diskRead = read;
                var unused = read.whenComplete((slice, failure) -> {
                    reader.current().onNextSlice(slice);
                    continueOn(readers.cached(), nextStep);
                });
            }
            case NO_MEMORY -> {
                release();
                dropRecords();
                var unused = loop.schedule(() -> continueOn(loop, this::poll), MEMORY_RETRY_MS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void await(long waitMs) {
        CompletableFuture<@Nullable Void> current = new CompletableFuture<>();
        Runnable wake = () -> current.complete(null);
        wakeUp = current;
        Future<?> timer = loop.schedule(wake, waitMs, TimeUnit.MILLISECONDS);
        session.awaitChange(wake);
        for (CompletableFuture<?> download : downloads) {
            var unused = download.whenComplete((chunk, failure) -> wake.run());
        }
        if (result.isDone()) {
            wake.run();
        }
        var unused = current.thenRun(() -> continueOn(loop, () -> {
            timer.cancel(false);
            poll();
        }));
    }

    /** Responds on the event loop, where cancellation also runs, so that a race cannot leak the records. */
    private void onRead(int bytes, int bytesMax) {
        if (onReader) {
            continueOn(loop, () -> onRead(bytes, bytesMax));
            return;
        }
        int counted = bytes
                - partitions.stream()
                        .mapToInt(FetchedPartition::blockedEmptyBytes)
                        .sum();
        boolean tooFew = counted < Math.min(body.minBytes(), bytesMax)
                && remainingWaitMs() > 0
                && partitions.stream().allMatch(FetchedPartition::isExhausted);
        framingBytes = tooFew ? availableBytes() - counted : 0;
        release();
        boolean skipped = false;
        for (FetchedPartition partition : partitions) {
            skipped |= remainingWaitMs() > -SKIP_MS_MAX && partition.skipEmptyBatches();
        }
        if (result.isDone() || skipped || tooFew) {
            dropRecords();
            continueOn(loop, this::poll);
        } else {
            context.data().events().onSent(bytes);
            respond();
        }
    }

    /** As in Kafka, a throttled response creates no session and reports nothing of an existing one. */
    private void respondThrottled() {
        if (session.id == 0) {
            addPartitions();
        }
        complete();
    }

    private void respond() {
        addPartitions();
        if (body.sessionEpoch() == FetchSessionCache.INITIAL_EPOCH && !result.isDone()) {
            sessions.add(session);
        }
        complete();
    }

    /** Consecutive partitions of a topic share its entry. */
    private void addPartitions() {
        boolean incremental = session.id != 0;
        TopicReference topic = null;
        List<PartitionData> results = new ArrayList<>();
        for (FetchedPartition partition : partitions) {
            boolean hasRecords = FetchResponse.recordsSize(partition.response) > 0;
            if (partition.response.errorCode() == Errors.NONE.code()) {
                context.data().events().onPartitionRead(partition.key().topic(), partition.sizeBytes());
            }
            if (session.onResponse(partition.wanted, partition.response, hasRecords, incremental)) {
                if (!partition.key().topic().equals(topic)) {
                    topic = partition.key().topic();
                    var entry = new FetchableTopicResponse()
                            .setTopic(topic.name())
                            .setTopicId(topic.id().map(TopicIds::toUuid).orElse(Uuid.ZERO_UUID));
                    response.responses().add(entry);
                    results = entry.partitions();
                }
                results.add(partition.response);
            }
        }
    }

    private void complete() {
        partitions.stream()
                .map(partition -> partition.response.currentLeader().leaderId())
                .distinct()
                .flatMap(id -> LiveBroker.find(context.image(), id, context.listener()).stream())
                .forEach(broker -> response.nodeEndpoints()
                        .add(new FetchResponseData.NodeEndpoint()
                                .setNodeId(broker.id())
                                .setHost(broker.host())
                                .setPort(broker.port())
                                .setRack(broker.rack())));
        context.data().events().onFetched(context.nowNanos() - arrivedNanos);
        response.setSessionId(session.id);
        sessions.release(session); // before responding: the client's next request needs it
        result.complete(response);
    }

    /** A step that fails, or that a stopped executor rejects, fails the request and closes its slices. */
    private void continueOn(Executor executor, Runnable step) {
        onReader = executor != loop;
        try {
            executor.execute(() -> run(step));
        } catch (RejectedExecutionException e) {
            fail(e);
        }
    }

    private void run(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void fail(RuntimeException cause) {
        if (result.isDone() && !result.isCancelled()) {
            return; // the connection owns the records
        }
        abort();
        result.completeExceptionally(cause);
    }

    private void abort() {
        release();
        dropRecords();
        sessions.discard(session);
    }

    private void dropRecords() {
        partitions.forEach(partition -> StoredRecords.release(partition.response));
    }

    private void release() {
        partitions.forEach(FetchedPartition::release);
    }

    /** The polls of one pass over the partitions. The thread that finishes last continues the request. */
    private final class Round {
        private final List<Poll> polls = new ArrayList<>();
        private final AtomicInteger unfinished = new AtomicInteger(1);
        private final FetchReader.Limits limits;
        private long bytesLeft;

        Round(FetchReader.Limits limits) {
            this.limits = limits;
        }

        Poll add(FetchedPartition partition) {
            unfinished.incrementAndGet();
            var poll = new Poll(this, partition);
            polls.add(poll);
            return poll;
        }

        void onSubmitted() {
            if (unfinished.decrementAndGet() == 0) {
                onFinished();
            }
        }

        void onPollFinished() {
            if (unfinished.decrementAndGet() == 0) {
                continueOn(loop, this::onFinished);
            }
        }

        private void onFinished() {
            bytesLeft = (long) limits.sizeBytes() + limits.sliceBytes();
            if (rotation.active) {
                polls.sort(Comparator.comparing(poll -> poll.partition, rotation.order()));
            }
            openSlices(0);
        }

        /** Opens slices in the order in which they will fill the response, until it has enough bytes. */
        private void openSlices(int from) {
            for (int i = from; i < polls.size(); i++) {
                Poll poll = polls.get(i);
                CommittedLog log = poll.log;
                FetchParams params = poll.params;
                if (log == null || params == null) {
                    bytesLeft -= poll.partition.availableBytes();
                } else if (bytesLeft <= 0 || result.isDone()) {
                    poll.partition.onResult(log.skip(params));
                } else if (log.isRemote(params.offset())) {
                    CommittedLog chunk = cachedChunk(poll.partition, log, params);
                    if (chunk != null) {
                        readFromDisk(i, chunk, params, true);
                        return;
                    }
                } else if (!log.isCached(params, context.data().readers())) {
                    readFromDisk(i, log, params, false);
                    return;
                } else {
                    FetchResult fetched = log.read(params);
                    if (fetched == null) {
                        onReadFailed(i);
                        return;
                    }
                    poll.partition.onResult(fetched);
                    bytesLeft -= poll.partition.availableBytes();
                }
            }
            onOpened();
        }

        /** Null if the partition has no records for now. The other partitions never wait for its download. */
        private @Nullable CommittedLog cachedChunk(FetchedPartition partition, CommittedLog log, FetchParams params) {
            partition.onResult(log.skip(params));
            if (downloads.size() < DOWNLOADS_MAX) {
                CompletableFuture<CommittedLog> chunk = log.at(params.offset());
                if (!chunk.isDone()) {
                    downloads.add(chunk);
                } else if (chunk.isCompletedExceptionally()) {
                    partition.onFailure(chunk.handle((none, failure) -> RemoteReader.errorOf(failure))
                            .join());
                } else {
                    return chunk.join();
                }
            }
            partition.awaitDownload();
            return null;
        }

        private void readFromDisk(int index, CommittedLog log, FetchParams params, boolean remote) {
            LogReaders readers = context.data().readers();
            CompletableFuture<@Nullable LogSlice> read =
                    readers.read(log.view(), params.offset(), ReadClass.CONSUMER, () -> log.slice(params));
            diskRead = read;
            var unused = read.whenComplete((slice, failure) -> {
                if (slice != null) {
                    polls.get(index).partition.onResult(log.result(slice));
                    bytesLeft = remainingWaitMs() < -DISK_WAIT_MS_MAX ? 0 : bytesLeft - slice.length();
                } else if (remote) {
                    polls.get(index).partition.onFailure(RemoteReader.errorOf(failure));
                }
                continueOn(
                        readers.cached(),
                        slice == null && !remote ? () -> onReadFailed(index) : () -> openSlices(index + 1));
            });
        }

        private void onOpened() {
            readFailed.clear();
            List<FetchedPartition> ready = new ArrayList<>();
            for (Poll poll : polls) {
                if (poll.partition.availableBytes() > 0) {
                    ready.add(poll.partition);
                }
            }
            onPolled(limits, ready);
        }

        private void onReadFailed(int index) {
            release();
            readFailed.add(polls.get(index).partition);
            poll();
        }
    }

    private final class Poll implements FetchApi.PollCallback {
        private final Round round;
        private final FetchedPartition partition;
        private @Nullable CommittedLog log;
        private @Nullable FetchParams params;

        Poll(Round round, FetchedPartition partition) {
            this.round = round;
            this.partition = partition;
        }

        @Override
        public void onReadable(CommittedLog committed, FetchParams fetch) {
            log = committed;
            params = fetch;
            partition.onReadable(committed);
            round.onPollFinished();
        }

        @Override
        public void onResult(FetchResult fetched) {
            partition.onResult(fetched);
            partition.wanted.idle = !fetched.isRedirect() && partition.wanted.fetchOffset >= fetched.highWatermark();
            round.onPollFinished();
        }

        @Override
        public void onDiverged(EpochEnd end, FetchResult offsets) {
            partition.onResult(offsets);
            partition.response.divergingEpoch().setEpoch(end.epoch()).setEndOffset(end.endOffset());
            round.onPollFinished();
        }

        @Override
        public void onFailure(FlotillaError error) {
            partition.onFailure(context.withEpochMismatch(error, partition.wanted.leaderEpoch));
            round.onPollFinished();
        }
    }
}
