package io.flotilla.kafka.api;

import io.flotilla.broker.api.data.FetchApi;
import io.flotilla.broker.partition.request.Cancellation;
import io.flotilla.broker.partition.request.FetchResult;
import io.flotilla.broker.security.ClientQuotas;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.proto.v1.TopicRef;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One fetch request. A native fetch covers one partition, so this polls them all without waiting. If they have less
 * than {@code min_bytes}, it waits on all of them until one grows, then polls again. Confined to the connection's event
 * loop, except for reads that may block.
 */
final class PendingFetch {
    private static final short TOPIC_ID_VERSION = 13;
    private static final long MEMORY_RETRY_MS = 50;

    private final KafkaContext context;
    private final FetchApi api;
    private final FetchRotation rotation;
    private final FetchReader reader;
    private final ScheduledExecutorService loop;
    private final FetchRequestData body;
    private final short version;
    private final CallContext caller;
    private final long arrivedNanos;
    private final List<FetchedPartition> partitions = new ArrayList<>();
    private final FetchResponseData response = new FetchResponseData();
    private final CompletableFuture<FetchResponseData> result = new CompletableFuture<>();

    /** Completed to end the current wait. */
    private volatile CompletableFuture<@Nullable Void> wakeUp = new CompletableFuture<>();

    PendingFetch(
            KafkaContext context,
            FetchApi api,
            FetchRotation rotation,
            FetchReader reader,
            ScheduledExecutorService loop,
            KafkaRequest request,
            CallContext caller) {
        this.context = context;
        this.api = api;
        this.rotation = rotation;
        this.reader = reader;
        this.loop = loop;
        this.body = request.body(FetchRequestData.class);
        this.version = request.version();
        this.caller = caller;
        this.arrivedNanos = context.nowNanos();
    }

    /** Cancel the result to stop waiting. Its session id is 0, which declines incremental fetching. */
    CompletableFuture<FetchResponseData> start() {
        if (body.replicaId() >= 0 || body.replicaState().replicaId() >= 0) {
            throw new InvalidFrameException("Kafka brokers cannot replicate from Flotilla");
        }
        if (body.sessionEpoch() > 0) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
        }
        Set<Map.Entry<TopicRef, Integer>> seen = new HashSet<>();
        for (FetchTopic topic : body.topics()) {
            var results = new FetchableTopicResponse().setTopic(topic.topic()).setTopicId(topic.topicId());
            response.responses().add(results);
            TopicRef reference = version >= TOPIC_ID_VERSION
                    ? TopicIds.reference(topic.topicId())
                    : TopicRef.newBuilder().setName(topic.topic()).build();
            for (FetchPartition wanted : topic.partitions()) {
                var partition = new FetchedPartition(reference, wanted, version);
                if (seen.add(partition.key())) {
                    results.partitions().add(partition.response);
                    partitions.add(partition);
                }
            }
        }
        var unused = result.whenComplete((done, failure) -> wakeUp.complete(null));
        poll();
        return result;
    }

    /** One second of the quota, so that a response causes only a short pause. */
    private long quotaBytes() {
        return context.security()
                .quotas()
                .find(caller, QuotaKey.Type.CONSUMER_BYTE_RATE)
                .map(ClientQuotas.Quota::limit)
                .orElse(Long.MAX_VALUE);
    }

    private void poll() {
        int bytesMax = (int) Math.max(
                1,
                Math.min(
                        quotaBytes(), Math.min(body.maxBytes(), context.budget().responseAllowance())));
        poll(bytesMax, bytesMax);
    }

    private void poll(int bytesMax, int partitionBytesMax) {
        if (result.isDone()) {
            return;
        }
        var remaining = new AtomicInteger(partitions.size() + 1);
        Runnable onPolled = () -> {
            if (remaining.decrementAndGet() == 0) {
                continueOn(loop, () -> onPolled(bytesMax, partitionBytesMax));
            }
        };
        long nowNanos = context.nowNanos();
        for (FetchedPartition partition : partitions) {
            api.fetch(partition.poll(partitionBytesMax), caller, nowNanos, new Poll(partition, onPolled));
        }
        onPolled.run();
    }

    private void onPolled(int bytesMax, int partitionBytesMax) {
        long availableBytes =
                partitions.stream().mapToLong(FetchedPartition::availableBytes).sum();
        long waitMs = body.maxWaitMs() - TimeUnit.NANOSECONDS.toMillis(context.nowNanos() - arrivedNanos);
        if (result.isDone()) {
            release();
        } else if (context.security().quotas().delayNanos(caller, QuotaKey.Type.CONSUMER_BYTE_RATE) > 0) {
            release(); // muting alone would not slow a client that reconnects
            respond();
        } else if (waitMs > 0
                && availableBytes < Math.min(body.minBytes(), bytesMax)
                && !partitions.isEmpty()
                && partitions.stream().noneMatch(FetchedPartition::isComplete)) {
            release();
            await((int) waitMs);
        } else if (availableBytes == 0) {
            release();
            respond();
        } else {
            read(bytesMax, partitionBytesMax);
        }
    }

    private void read(int bytesMax, int partitionBytesMax) {
        var request = new FetchReader.Request(version, body.maxBytes(), rotation::onServed);
        List<FetchedPartition> ready = partitions.stream()
                .filter(partition -> partition.availableBytes() > 0)
                .toList();
        int bytes =
                reader.tryRead(request, ready, quotaBytes(), context.budget().responseAllowance());
        if (bytes != FetchReader.DECLINED) {
            onRead(bytes);
        } else if (isCapped(bytesMax) && partitionBytesMax == bytesMax && shareBytes(bytesMax) < bytesMax) {
            int shareBytes = shareBytes(bytesMax);
            release(); // slices are read whole, so get smaller ones
            poll(bytesMax, shareBytes);
        } else if (context.budget().makeRoom(expectedBytes(bytesMax))) {
            boolean shared = isCapped(bytesMax);
            List<FetchedPartition> ordered = shared ? rotation.leastRecentlyServedFirst(ready) : ready;
            continueOn(context.data().readers(), () -> {
                int read = reader.read(request, ordered, bytesMax, shared);
                continueOn(loop, () -> onRead(read));
            });
        } else {
            release();
            var unused =
                    loop.schedule(() -> continueOn(Runnable::run, this::poll), MEMORY_RETRY_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** A client expects its own limit to be filled in request order (KIP-74), but knows nothing of the broker's. */
    private boolean isCapped(int bytesMax) {
        return bytesMax < body.maxBytes();
    }

    /** The largest size per partition at which all available batches fit; {@code bytesMax} if they already do. */
    private int shareBytes(int bytesMax) {
        int[] sizes = partitions.stream()
                .mapToInt(FetchedPartition::availableBytes)
                .sorted()
                .toArray();
        int left = bytesMax;
        for (int i = 0; i < sizes.length; i++) {
            int share = left / (sizes.length - i);
            if (sizes[i] > share) {
                return Math.max(1, share);
            }
            left -= sizes[i];
        }
        return bytesMax;
    }

    /** The first batch may exceed the limit. */
    private int expectedBytes(int bytesMax) {
        return partitions.stream().mapToInt(FetchedPartition::availableBytes).reduce(bytesMax, Math::max);
    }

    private void await(int waitMs) {
        CompletableFuture<@Nullable Void> current = new CompletableFuture<>();
        wakeUp = current;
        long nowNanos = context.nowNanos();
        for (FetchedPartition partition : partitions) {
            api.fetch(partition.await(waitMs), caller, nowNanos, new Wait(current));
        }
        var unused = current.thenRun(() -> continueOn(loop, this::poll));
        if (result.isDone()) {
            current.complete(null);
        }
    }

    /** On the event loop, like cancellation, so that the records cannot be lost between the two. */
    private void onRead(int bytes) {
        release();
        boolean skipped = false;
        for (FetchedPartition partition : partitions) {
            skipped |= partition.skipEmptyBatches();
        }
        if (result.isDone() || skipped) {
            StoredRecords.release(response);
            continueOn(loop, this::poll);
        } else {
            context.data().events().onSent(bytes);
            respond();
        }
    }

    private void respond() {
        partitions.stream()
                .map(partition -> partition.response.currentLeader().leaderId())
                .distinct()
                .flatMap(id -> LiveBroker.find(context.image(), id).stream())
                .forEach(broker -> response.nodeEndpoints()
                        .add(new FetchResponseData.NodeEndpoint()
                                .setNodeId(broker.id())
                                .setHost(broker.host())
                                .setPort(broker.port())
                                .setRack(broker.rack())));
        context.data().events().onFetched(context.nowNanos() - arrivedNanos);
        result.complete(response);
    }

    /** A step that fails, or that a stopped executor rejects, fails the request and closes its slices. */
    private void continueOn(Executor executor, Runnable step) {
        try {
            executor.execute(() -> {
                try {
                    step.run();
                } catch (RuntimeException e) {
                    fail(e);
                }
            });
        } catch (RejectedExecutionException e) {
            fail(e);
        }
    }

    private void fail(RuntimeException cause) {
        release();
        if (result.completeExceptionally(cause) || result.isCancelled()) {
            StoredRecords.release(response);
        }
    }

    private void release() {
        partitions.forEach(FetchedPartition::release);
    }

    private record Poll(FetchedPartition partition, Runnable onDone) implements FetchApi.Callback {
        @Override
        public void onSubmitted(Cancellation cancellation) {}

        @Override
        public void onResult(FetchResult fetched) {
            partition.onResult(fetched);
            onDone.run();
        }

        @Override
        public void onFailure(FlotillaError error) {
            partition.onFailure(error);
            onDone.run();
        }
    }

    /** Any result ends the wait on all partitions. The next poll finds it again. */
    private record Wait(CompletableFuture<@Nullable Void> wakeUp) implements FetchApi.Callback {
        @Override
        public void onSubmitted(Cancellation cancellation) {
            var unused = wakeUp.thenRun(cancellation::cancel);
        }

        @Override
        public void onResult(FetchResult fetched) {
            fetched.records().close();
            wakeUp.complete(null);
        }

        @Override
        public void onFailure(FlotillaError error) {
            wakeUp.complete(null);
        }
    }
}
