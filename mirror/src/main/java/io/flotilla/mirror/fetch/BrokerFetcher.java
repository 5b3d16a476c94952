package io.flotilla.mirror.fetch;

import com.google.common.collect.Lists;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.mirror.fetch.PartitionCopy.Phase;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Mirror;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/**
 * Fetches a mirror's partitions from one broker of the source, in a fetch session (KIP-227). An idle partition costs
 * nothing, and one that is being written leaves the session, so it delays no other. Confined to the fetchers' loop.
 */
final class BrokerFetcher {
    private static final int PARTITIONS_PER_REQUEST_MAX = 5_000;
    private static final int PARTITION_BYTES_MAX = 2 << 20;
    private static final int WAIT_MS_MIN = 5;
    private static final int WAIT_MS_MAX = 500;
    private static final long STALL_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MirrorFetcher owner;
    private final FetcherPorts ports;
    private final Supplier<PinnedConnection> connector;
    private final Set<PartitionCopy> assigned = new LinkedHashSet<>();

    /** Those that wait for a local step. */
    private final Set<PartitionCopy> busy = new LinkedHashSet<>();

    /** Those whose entry in the session is missing or outdated, oldest first. A response for them is ignored. */
    private final Set<PartitionCopy> changed = new LinkedHashSet<>();

    private final Map<TopicPartition, PartitionCopy> session = new LinkedHashMap<>();
    private final Map<Uuid, String> topicNames = new HashMap<>();

    /**
     * Each group starts a session without the other partitions, which shows whether it has a batch, or one too large.
     */
    private final Deque<List<PartitionCopy>> isolated = new ArrayDeque<>();

    private PinnedConnection connection;
    private long checkedAtNanos;
    private boolean wasIsolated;
    private int sessionId;
    private int sessionEpoch;
    private boolean staleSession;
    private long changedAtNanos;
    private long sentAtNanos;
    private long confirmedAtNanos;

    /** Whether a request is scheduled or in flight. */
    private boolean active;

    BrokerFetcher(MirrorFetcher owner, FetcherPorts ports, Mirror mirror, Endpoint broker) {
        this.owner = owner;
        this.ports = ports;
        this.connector = () -> new PinnedConnection(ports, mirror, broker, this::fail);
        this.connection = connector.get();
        this.checkedAtNanos = ports.clock().nanos();
        this.confirmedAtNanos = checkedAtNanos;
    }

    /** When the last fetch was sent whose response is delivered. It omitted the partitions that had not changed. */
    long confirmedAtNanos() {
        return confirmedAtNanos;
    }

    private void fail(String reason) {
        List.copyOf(assigned).forEach(copy -> copy.retry(reason));
    }

    /** Adds the partition, or notes that its next request differs. */
    void onChanged(PartitionCopy copy) {
        // The source always reports a partition that is new to the session, which a probe relies on.
        if (assigned.add(copy) && session.containsKey(copy.name)) {
            staleSession = true;
        }
        if (copy.canSend()) {
            busy.remove(copy);
        } else {
            busy.add(copy);
        }
        changed.remove(copy);
        changed.add(copy);
        changedAtNanos = ports.clock().nanos();
        if (!active) {
            active = true;
            ports.loop().execute(this::sendNext);
        }
    }

    /** Removing the last partition closes this fetcher. */
    void remove(PartitionCopy copy) {
        assigned.remove(copy);
        busy.remove(copy);
        changed.add(copy);
        if (assigned.isEmpty()) {
            connection.close();
            owner.onClosed(this);
        }
    }

    private boolean canSend(PartitionCopy copy) {
        return assigned.contains(copy) && copy.canSend();
    }

    private void sendNext() {
        long delayNanos = owner.throttleNanos();
        if (busy.size() == assigned.size()) {
            active = false;
        } else if (delayNanos > 0) {
            ports.loop().after(Math.min(delayNanos, TimeUnit.MILLISECONDS.toNanos(WAIT_MS_MAX)), this::sendNext);
        } else {
            List<PartitionCopy> outOfRange = changed.stream()
                    .filter(this::needsStart)
                    .limit(PARTITIONS_PER_REQUEST_MAX)
                    .toList();
            if (outOfRange.isEmpty()) {
                sentAtNanos = ports.clock().nanos();
                connection.send(
                        new VersionedFetch(nextFetch(), !topicNames.containsKey(Uuid.ZERO_UUID)),
                        this::onFetched,
                        this::onTooLarge);
            } else {
                findStarts(outOfRange);
            }
        }
    }

    private boolean needsStart(PartitionCopy copy) {
        return copy.phase() == Phase.FIND_START && canSend(copy);
    }

    /** The response is not read, so the partition with the large batch is found by bisection. */
    private void onTooLarge(String reason) {
        connection.close();
        connection = connector.get();
        staleSession = true;
        List<PartitionCopy> suspects = List.copyOf(session.values());
        if (suspects.size() > 1) {
            Lists.partition(suspects, (suspects.size() + 1) / 2).forEach(isolated::push);
        } else {
            suspects.stream().filter(copy -> !changed.contains(copy)).forEach(copy -> copy.onBatchTooLarge(reason));
        }
        sendNext();
    }

    /** Empty if the next fetch is for all partitions. */
    private List<PartitionCopy> nextIsolated() {
        if (isolated.isEmpty() && !wasIsolated && ports.clock().nanos() - checkedAtNanos >= STALL_CHECK_NANOS) {
            checkedAtNanos = ports.clock().nanos();
            isolated.add(assigned.stream().filter(PartitionCopy::checkStalled).toList());
        }
        return isolated.isEmpty()
                ? List.of()
                : isolated.pop().stream().filter(this::canSend).toList();
    }

    private FetchRequestData nextFetch() {
        List<PartitionCopy> group = nextIsolated();
        wasIsolated = !group.isEmpty();
        if (staleSession || !group.isEmpty()) {
            resetSession();
        }
        // A busy partition cannot join a fetch that waits. The longer it takes, the less a delay matters.
        long quietMs = TimeUnit.NANOSECONDS.toMillis(ports.clock().nanos() - changedAtNanos);
        var request = new FetchRequestData()
                .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
                .setMinBytes(1)
                .setMaxBytes(owner.responseBytes())
                .setMaxWaitMs(busy.isEmpty() ? WAIT_MS_MAX : (int) Math.min(WAIT_MS_MAX, WAIT_MS_MIN + quietMs / 2))
                .setSessionId(sessionId)
                .setSessionEpoch(sessionEpoch);
        for (PartitionCopy copy : (group.isEmpty() ? changed : group)
                .stream().limit(PARTITIONS_PER_REQUEST_MAX).toList()) {
            changed.remove(copy);
            if (canSend(copy)) {
                add(request, copy);
            } else if (session.remove(copy.name, copy)) {
                request.forgottenTopicsData()
                        .add(new ForgottenTopic()
                                .setTopic(copy.name.topic())
                                .setTopicId(copy.sourceId())
                                .setPartitions(List.of(copy.name.partition())));
            }
        }
        return group.isEmpty() ? request : request.setMaxWaitMs(0);
    }

    private void add(FetchRequestData request, PartitionCopy copy) {
        session.put(copy.name, copy);
        topicNames.put(copy.sourceId(), copy.name.topic());
        List<FetchTopic> topics = request.topics();
        if (topics.isEmpty() || !topics.get(topics.size() - 1).topic().equals(copy.name.topic())) {
            topics.add(new FetchTopic().setTopic(copy.name.topic()).setTopicId(copy.sourceId()));
        }
        topics.get(topics.size() - 1).partitions().add(copy.fetchRequest(PARTITION_BYTES_MAX));
        if (copy.phase() == Phase.PROBE) {
            request.setMaxWaitMs(0);
        }
    }

    private void resetSession() {
        changed.addAll(session.values());
        session.clear();
        topicNames.clear();
        sessionEpoch = 0;
        staleSession = false;
    }

    private void onFetched(Sources.Response response) {
        FetchResponseData body = ((FetchResponse) response.body()).data();
        Map<PartitionCopy, PartitionData> results = new LinkedHashMap<>();
        boolean hadRoom = body.throttleTimeMs() == 0;
        for (var topic : body.responses()) {
            String name = topic.topic().isEmpty() ? topicNames.getOrDefault(topic.topicId(), "") : topic.topic();
            for (PartitionData data : topic.partitions()) {
                hadRoom &= FetchResponse.recordsSize(data) == 0;
                PartitionCopy copy = session.get(new TopicPartition(name, data.partitionIndex()));
                if (copy != null && !changed.contains(copy)) {
                    results.put(copy, data);
                }
            }
        }
        if (body.errorCode() != Errors.NONE.code() && sessionEpoch == 0) {
            results.clear();
            fail(owner.describe(Errors.forCode(body.errorCode()).exception()));
        }
        sessionId = body.sessionId();
        sessionEpoch = FetchMetadata.nextEpoch(sessionEpoch);
        if (sessionId == FetchMetadata.INVALID_SESSION_ID || body.errorCode() != Errors.NONE.code()) {
            resetSession(); // first, so that the partitions with records move behind the others
        }
        deliver(results, response.memory(), hadRoom);
        confirmedAtNanos = sentAtNanos;
        sendNext();
    }

    /** Each partition returns its part of the memory, so a stalled disk does not hold whole responses. */
    private void deliver(Map<PartitionCopy, PartitionData> results, MemoryPool.Lease memory, boolean hadRoom) {
        long total =
                results.values().stream().mapToLong(FetchResponse::recordsSize).sum();
        owner.onFetched(total);
        memory.tryResize(Math.min(total, memory.bytes()));
        results.forEach((copy, data) -> {
            int bytes = FetchResponse.recordsSize(data);
            CompletableFuture<?> consumed = copy.onFetched(data, hadRoom);
            if (bytes > 0) {
                var unused = consumed.thenRunAsync(
                        () -> memory.tryResize(Math.max(0, memory.bytes() - bytes)), ports.loop());
            }
        });
    }

    private void findStarts(List<PartitionCopy> copies) {
        Map<TopicPartition, PartitionCopy> asked = new HashMap<>();
        Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
        for (PartitionCopy copy : copies) {
            asked.put(copy.name, copy);
            topics.computeIfAbsent(copy.name.topic(), name -> new ListOffsetsTopic().setName(name))
                    .partitions()
                    .add(new ListOffsetsPartition()
                            .setPartitionIndex(copy.name.partition())
                            .setCurrentLeaderEpoch(copy.sourceLeaderEpoch())
                            .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP));
        }
        var request = ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(List.copyOf(topics.values()));
        connection.send(request, response -> {
            response.memory().release();
            for (var topic : ((ListOffsetsResponse) response.body()).topics()) {
                for (var result : topic.partitions()) {
                    PartitionCopy copy = asked.get(new TopicPartition(topic.name(), result.partitionIndex()));
                    if (copy != null
                            && needsStart(copy)
                            && result.errorCode() == Errors.NONE.code()
                            && result.offset() >= 0) {
                        copy.onSourceStart(result.offset());
                    }
                }
            }
            copies.stream()
                    .filter(this::needsStart)
                    .forEach(copy -> copy.retry("the source did not return its log start offset"));
            sendNext();
        });
    }

    /** Omits what the source's version lacks. */
    private static final class VersionedFetch extends AbstractRequest.Builder<FetchRequest> {
        /** The first with lastFetchedEpoch and tagged fields, and the last with topic names. */
        private static final short V12 = 12;

        private final FetchRequestData request;

        VersionedFetch(FetchRequestData request, boolean hasTopicIds) {
            super(ApiKeys.FETCH, ApiKeys.FETCH.oldestVersion(), hasTopicIds ? ApiKeys.FETCH.latestVersion(false) : V12);
            this.request = request;
        }

        @Override
        public FetchRequest build(short version) {
            if (version < V12) {
                request.topics().forEach(topic -> topic.partitions().forEach(one -> one.setLastFetchedEpoch(-1)));
            } else {
                MirrorTag.APPEND_TIMES.set(request, new byte[0]);
            }
            return new FetchRequest(request, version);
        }
    }
}
