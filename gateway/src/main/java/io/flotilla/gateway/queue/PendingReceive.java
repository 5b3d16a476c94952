package io.flotilla.gateway.queue;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.CallLoop;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.share.ShareWorkers;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.stream.Outages;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcknowledgeRecords;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.SharePartitionId;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.QueueWorker;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One Receive request. In a round, it asks the leaders of each topic in turn. If none has records, it waits at the
 * empty partitions without locking anything, and starts another round when one has records, or to retry those that
 * failed. A slow leader does not hold up the round; its records are returned if another leader's came first. Confined
 * to a loop.
 */
final class PendingReceive {

    private static final int MESSAGE_BYTES_DEFAULT = 4 << 20;

    /** How long even a request without a wait retries, for example while a coordinator is loading. */
    private static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /** The same, if only some of its partitions fail. */
    private static final long PARTIAL_RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private static final Backoff.Limits BACKOFF = new Backoff.Limits(50, 1_000);

    /** The next leader is asked if one has not responded for this long. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final GatewayContext context;
    private final ControlLoop loop;
    private final Router<ShareRequest, ShareResponse> router;
    private final Map<Integer, Long> slowUntilNanos;
    private final Outages<Integer> outages;
    private final Map<String, LeaderRanking> rankings;
    private final ReceiveRequest request;
    private final CallContext caller;
    private final Runnable checkGroup;
    private final @Nullable RecordDecoder decoder;
    private final long waitEndNanos;
    private final long retryEndNanos;
    private final long partialRetryEndNanos;
    private final CompletableFuture<ReceiveResponse> result = new CompletableFuture<>();

    /** The leaders that have yet to respond, although the round has moved on. */
    private final Set<Integer> overdue = new TreeSet<>();

    /** Of the current round: whom to ask, the partitions without records by leader, and the last error. */
    private final List<Target> untried = new ArrayList<>();

    private final Map<Leader, Set<SharePartitionId>> empty = new TreeMap<>(Leader.ORDER);
    private @Nullable FlotillaError error;

    /** The largest batch that any of the topics may store. */
    private int recordBytesMax;

    /** Whether the round is waiting for a leader that is not overdue. */
    private boolean asking;

    /** Whether records have been received and are being decoded. No others are wanted then. */
    private boolean decoding;

    /** They outlast the wake-up by one leader, so that this request hears of those by the others. */
    private final List<CompletableFuture<ShareResponse>> waits = new ArrayList<>();

    /** The partitions that have ended this request's wait, and reserved a record for it. */
    private final Map<Leader, SharePartitionId> reservedBy = new TreeMap<>(Leader.ORDER);

    /** Tells the current waits from those that ended just before they were cancelled. */
    private int waitGeneration;

    private ControlLoop.Timer waitTimer = ControlLoop.Timer.NONE;
    private final Backoff backoff = new Backoff(BACKOFF);
    private int rotation;
    private long streamBrokerEpoch;
    private List<String> warnings = List.of();

    /** A call to a leader is for one group. */
    private record Leader(int broker, String group) {
        static final Comparator<Leader> ORDER =
                Comparator.comparingInt(Leader::broker).thenComparing(Leader::group);

        InFlightCalls.Target of(Collection<SharePartitionId> partitions) {
            return new InFlightCalls.Target(
                    broker, partitions.stream().map(ShareGroups::partitionId).toList());
        }
    }

    /** A leader's partitions of one route, which its first topic identifies. */
    private record Target(Leader leader, String topic, List<SharePartitionId> partitions) {
        int broker() {
            return leader.broker();
        }
    }

    /**
     * @param slowUntilNanos shared by all requests: by broker id, until when a leader is asked last
     * @param rankings by topic; shared by the requests of a stream
     * @param checkGroup throws if the caller may no longer use the group
     * @param decoder null unless the request asks for JSON
     */
    PendingReceive(
            GatewayContext context,
            ControlLoop loop,
            Router<ShareRequest, ShareResponse> router,
            Map<Integer, Long> slowUntilNanos,
            Outages<Integer> outages,
            Map<String, LeaderRanking> rankings,
            ReceiveRequest request,
            CallContext caller,
            Runnable checkGroup,
            @Nullable RecordDecoder decoder) {
        this.decoder = decoder;
        this.context = context;
        this.loop = new CallLoop(loop, "a Receive request", this::fail);
        this.router = router;
        this.slowUntilNanos = slowUntilNanos;
        this.outages = outages;
        this.rankings = rankings;
        this.request = request;
        this.checkGroup = checkGroup;
        long nowNanos = context.clock().nanos();
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(request.getWaitMs());
        this.caller = caller.until(nowNanos + 2 * Math.max(waitNanos, RETRY_NANOS_MAX));
        long allowedNanos = (this.caller.deadlineNanos() - nowNanos) / 10 * 9;
        this.waitEndNanos = nowNanos + Math.min(waitNanos, allowedNanos);
        this.retryEndNanos = nowNanos + Math.min(Math.max(waitNanos, RETRY_NANOS_MAX), allowedNanos);
        this.partialRetryEndNanos = nowNanos + Math.min(Math.max(waitNanos, PARTIAL_RETRY_NANOS_MAX), allowedNanos);
    }

    /**
     * @param number differs between calls, and selects the first leader
     * @param warn called once the topics are known and authorized
     */
    CompletableFuture<ReceiveResponse> start(int number, Supplier<List<String>> warn) {
        // Hashed: the numbers of a consumer's calls can have a period, which would select the same leader every time.
        rotation = (number * 0x9E3779B9) >>> Short.SIZE;
        var topics = QueueApi.topics(request).stream()
                .map(topic -> context.topics().resolve(topic, 0, AclOperation.READ, caller))
                .toList();
        then(
                CompletableFutures.allAsList(topics),
                resolved -> {
                    warnings = warn.get();
                    startRound(OptionalInt.empty());
                },
                this::fail);
        var unused = result.whenComplete((response, failure) -> loop.execute(this::cancelWaits));
        return result;
    }

    /**
     * Like {@link #start}. The locks end soon after this broker is fenced, since nothing would renew or release them.
     */
    CompletableFuture<ReceiveResponse> startForStream(int number, long brokerEpoch) {
        streamBrokerEpoch = brokerEpoch;
        return start(number, List::of);
    }

    /** @param ready a leader that has records, and is asked before the topic's other leaders */
    private void startRound(OptionalInt ready) {
        stopWaiting();
        checkGroup.run();
        error = null;
        empty.clear();
        untried.clear();
        long nowNanos = context.clock().nanos();
        MetadataImage image = context.image().get();
        for (ReceiveRoute route : ReceiveRoute.of(request, image)) {
            List<Target> leaders = leaders(route);
            for (String topic : route.topics()) {
                recordBytesMax = Math.max(recordBytesMax, image.storedBatchBytesMax(topic));
            }
            Collections.rotate(leaders, -Math.floorMod(rotation, leaders.size()));
            ranking(route.topics().getFirst()).sort(leaders, Target::broker, nowNanos);
            ready.ifPresent(broker -> leaders.sort(Comparator.comparing(target -> target.broker() != broker)));
            untried.addAll(leaders);
        }
        Map<Integer, Long> slow = Map.copyOf(slowUntilNanos); // other loops change it
        untried.sort(Comparator.comparing(target -> slow.getOrDefault(target.broker(), nowNanos) > nowNanos));
        rotation++;
        tryNext();
    }

    private LeaderRanking ranking(String topic) {
        return rankings.computeIfAbsent(topic, name -> new LeaderRanking());
    }

    private List<Target> leaders(ReceiveRoute route) {
        Map<Integer, Target> byLeader = new TreeMap<>();
        for (String name : route.topics()) {
            context.topics().authorize(name, AclOperation.READ, caller);
            TopicImage topic = context.image()
                    .get()
                    .topics()
                    .named(name)
                    .orElseThrow(() -> FlotillaError.notApplied(
                                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic '" + name + "' was deleted")
                            .exception());
            for (int number = 0; number < topic.partitions().size(); number++) {
                byLeader.computeIfAbsent(
                                topic.partitions().get(number).leader(),
                                broker -> new Target(
                                        new Leader(broker, route.group()),
                                        route.topics().getFirst(),
                                        new ArrayList<>()))
                        .partitions()
                        .add(ShareGroups.message(new PartitionId(topic.id(), number)));
            }
        }
        return new ArrayList<>(byLeader.values());
    }

    private void tryNext() {
        if (result.isDone() || asking || decoding) {
            return;
        }
        stopWaiting();
        for (int i = 0; i < untried.size(); i++) {
            if (!overdue.contains(untried.get(i).broker())) {
                ask(untried.remove(i));
                return;
            }
        }
        endRound();
    }

    /** The call is never cancelled, even if its leader moves: records in a dropped response would stay locked. */
    private void ask(Target target) {
        if (!context.budget().makeRoom(context.budget().responseAllowance())) {
            throw FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "unread responses fill network.memory.max.bytes="
                                    + context.budget().limitBytes() + "; retry later or on another broker")
                    .withRetryAfterMs(1_000)
                    .exception();
        }
        asking = true;
        long sentNanos = context.clock().nanos();
        CompletableFuture<ShareResponse> call =
                call(target.leader(), target.partitions(), Math.max(1, request.getMaxRecords()), 0);
        CompletableFuture<ShareResponse> response =
                router.calls().failOnMove(target.leader().of(target.partitions()), call.copy());
        ControlLoop.Timer timer = loop.after(SLOW_NANOS, () -> {
            if (!response.isDone()) {
                slowUntilNanos.put(
                        target.broker(), context.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(Router.TIMEOUT_MS));
                overdue.add(target.broker());
                asking = false;
                tryNext();
            }
        });
        Consumer<Runnable> onEnded = handle -> {
            timer.cancel();
            if (!overdue.remove(target.broker())) {
                asking = false;
            }
            handle.run();
            tryNext();
        };
        then(response, acquired -> onEnded.accept(() -> onAcquired(target, acquired.getAcquired())), failure -> {
            if (failure.code() == ErrorCode.REQUEST_TIMED_OUT) {
                outages.onFailure(target.broker(), sentNanos, context.clock().nanos());
            }
            then(call, late -> deliver(target, late.getAcquired().getRecordsList()), same -> {});
            onEnded.accept(() -> onFailure(failure));
        });
    }

    private CompletableFuture<ShareResponse> call(
            Leader leader, Collection<SharePartitionId> partitions, int recordsMax, int waitMs) {
        var acquire = AcquireRecords.newBuilder()
                .setPrincipal(caller.principal())
                .setWorker(worker(leader.group()))
                .addAllPartitions(partitions)
                .setMaxRecords(recordsMax)
                .setMaxRecordBytes(
                        request.getMaxMessageBytes() == 0
                                ? MESSAGE_BYTES_DEFAULT
                                : Math.min(recordBytesMax, request.getMaxMessageBytes()))
                .setMaxBytes(context.budget().responseAllowance())
                .setLockMs(request.getLockMs())
                .setStreamBrokerEpoch(streamBrokerEpoch)
                // Below that level, the acknowledgements could reach a broker that ignores their offsets.
                .setCompact(request.getCompact() && context.image().get().featureLevel() >= FeatureRange.QUEUES)
                .setWaitMs(waitMs);
        SharePartitionId reserving = reservedBy.get(leader);
        if (reserving != null && partitions.contains(reserving)) {
            reservedBy.remove(leader);
            acquire.setWokenBy(reserving);
        }
        return router.method()
                .call(
                        leader.broker(),
                        ShareRequest.newBuilder()
                                .setGroup(leader.group())
                                .setAcquire(acquire)
                                .build(),
                        waitMs + Router.TIMEOUT_MS);
    }

    private QueueWorker worker(String group) {
        QueueWorker worker = ShareWorkers.worker(caller, request.getWorkerId());
        return request.getTopicsList().contains(Queues.source(context.image().get(), group))
                ? worker.toBuilder().setNamesSource(true).build()
                : worker;
    }

    private void onAcquired(Target target, AcquiredRecords acquired) {
        slowUntilNanos.remove(target.broker());
        outages.onResponse(target.broker());
        ranking(target.topic())
                .onResponse(
                        target.broker(),
                        isLocal(target.broker()),
                        acquired.getRecordsCount() >= Math.max(1, request.getMaxRecords()),
                        acquired.getSinceMs(),
                        context.clock().nanos());
        if (acquired.getRecordsCount() > 0) {
            deliver(
                    target,
                    acquired.getRecordsList().stream()
                            .map(PendingReceive::withoutDelay)
                            .toList());
            return;
        } else if (acquired.hasError()) {
            onFailure(Errors.ofMessage(acquired.getError()));
        }
        if (acquired.getFound()) { // compaction has removed them, but there may be more
            untried.add(0, target);
        } else if (acquired.getFailedCount() < target.partitions().size()) {
            Set<SharePartitionId> partitions = empty.computeIfAbsent(target.leader(), leader -> new LinkedHashSet<>());
            partitions.addAll(target.partitions());
            acquired.getFailedList().forEach(partitions::remove);
        }
    }

    /** The delay is over, and would apply again to a result that copies the job's headers. */
    private static ReceivedRecord withoutDelay(ReceivedRecord job) {
        ReceivedRecord.Builder stripped = null;
        for (int i = job.getRecord().getHeadersCount() - 1; i >= 0; i--) {
            if (job.getRecord().getHeaders(i).getKey().equals(RecordDelay.HEADER)) {
                stripped = stripped == null ? job.toBuilder() : stripped;
                stripped.getRecordBuilder().removeHeaders(i);
            }
        }
        return stripped == null ? job : stripped.build();
    }

    private void deliver(Target target, List<ReceivedRecord> records) {
        if (records.isEmpty()) {
            return;
        } else if (decoder == null || decoding || result.isDone()) {
            respond(target, records, decoding ? List.of() : records);
        } else {
            decode(target, records, decoder);
        }
    }

    /** If the registry takes half of their lock, returns the records, and takes new ones once that wait is over. */
    private void decode(Target target, List<ReceivedRecord> records, RecordDecoder with) {
        decoding = true;
        cancelWaits();
        int bytesMax = (request.getMaxMessageBytes() == 0 ? MESSAGE_BYTES_DEFAULT : request.getMaxMessageBytes())
                - response(List.of()).getSerializedSize();
        int lockMs = request.getLockMs() > 0
                ? request.getLockMs()
                : context.image()
                        .get()
                        .shareGroupConfig(target.leader().group())
                        .lockMs();
        var returned = new AtomicBoolean();
        ControlLoop.Timer timer = loop.after(TimeUnit.MILLISECONDS.toNanos(lockMs) / 2, () -> {
            if (with.isWaiting()) {
                returned.set(true);
                respond(target, records, List.of());
            }
        });
        var unused = new ReceiveDecoder(with, loop, context.budget(), records, bytesMax)
                .start()
                .whenComplete((decoded, failure) -> {
                    timer.cancel();
                    if (returned.get()) {
                        decoding = false;
                        loop.execute(() -> startRound(OptionalInt.of(target.broker())));
                    } else if (failure == null) {
                        respond(target, records, decoded);
                    } else {
                        fail(StatusErrors.ofFailure(failure));
                        respond(target, records, List.of());
                    }
                });
    }

    /** Responds with the leading records, unless the request has ended, and returns the others to their queue. */
    private void respond(Target target, List<ReceivedRecord> locked, List<ReceivedRecord> leading) {
        int sent = !leading.isEmpty() && result.complete(response(leading)) ? leading.size() : 0;
        if (sent < locked.size()) {
            undo(target.leader().group(), QueueApi.receipts(locked).subList(sent, locked.size()));
        }
    }

    private ReceiveResponse response(List<ReceivedRecord> records) {
        return ReceiveResponse.newBuilder()
                .addAllRecords(records)
                .addAllWarnings(warnings)
                .build();
    }

    private boolean isLocal(int broker) {
        return context.image().get().brokers().internalEndpoint(broker).equals(Optional.of(context.self()));
    }

    /** @param receipts all of one partition */
    private void undo(String group, List<Receipt> receipts) {
        PartitionId partition = receipts.get(0).partition();
        var undo = AcknowledgeRecords.newBuilder().setPartition(ShareGroups.message(partition));
        receipts.forEach(receipt ->
                undo.addAcknowledgementsBuilder().setOffset(receipt.offset()).setLockId(receipt.lockId()));
        var unused = router.toLeader(
                partition,
                ShareRequest.newBuilder().setGroup(group).setAcknowledge(undo).build());
    }

    private void onFailure(FlotillaError cause) {
        if (cause.code().mayPass()) {
            error = cause;
        } else {
            fail(cause);
        }
    }

    private void endRound() {
        long nowNanos = context.clock().nanos();
        long endNanos = waitEndNanos;
        if (!overdue.isEmpty()) {
            endNanos = retryEndNanos;
        } else if (error != null && !empty.isEmpty()) {
            endNanos = partialRetryEndNanos;
        } else if (error != null) {
            endNanos = error.code() == ErrorCode.OVERLOADED ? nowNanos : retryEndNanos;
        }
        if (nowNanos < endNanos) {
            await(endNanos - nowNanos);
        } else if (!empty.isEmpty()) {
            result.complete(
                    ReceiveResponse.newBuilder().addAllWarnings(warnings).build());
        } else {
            fail(
                    error != null
                            ? error
                            : FlotillaError.notApplied(
                                    ErrorCode.REQUEST_TIMED_OUT,
                                    "timed out waiting for the leaders on brokers " + overdue + "; retry"));
        }
    }

    private void await(long leftNanos) {
        cancelWaits();
        int generation = waitGeneration;
        empty.forEach((leader, partitions) -> {
            CompletableFuture<ShareResponse> wait =
                    call(leader, partitions, 0, (int) TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
            waits.add(router.calls().failOnMove(leader.of(partitions), wait));
            Runnable onEnded = () -> {
                if (generation == waitGeneration) {
                    startRound(OptionalInt.of(leader.broker()));
                }
            };
            then(
                    wait,
                    response -> {
                        if (response.getAcquired().hasWokenBy()) {
                            reservedBy.put(leader, response.getAcquired().getWokenBy());
                            if (result.isDone()) {
                                declineWakeUps();
                            }
                        }
                        onEnded.run();
                    },
                    failure -> onEnded.run());
        });
        if (error == null) {
            waitTimer = loop.after(leftNanos, this::tryNext);
        } else {
            waitTimer = loop.after(Math.min(backoff.nextNanos(), leftNanos), () -> startRound(OptionalInt.empty()));
        }
    }

    /** From now on, the end of a wait starts no round. */
    private void stopWaiting() {
        waitGeneration++;
        waitTimer.cancel();
    }

    private void cancelWaits() {
        stopWaiting();
        waits.forEach(wait -> wait.cancel(false));
        waits.clear();
        declineWakeUps();
    }

    /** Lets the leaders wake their next requests at once. */
    private void declineWakeUps() {
        new LinkedHashMap<>(reservedBy).forEach((leader, partition) -> {
            var unused = call(leader, List.of(partition), 0, 0);
        });
    }

    private void fail(FlotillaError cause) {
        result.completeExceptionally(cause.exception());
    }

    private <T> void then(CompletableFuture<T> future, Consumer<T> onResult, Consumer<FlotillaError> onFailure) {
        var unused = future.whenComplete((value, failure) -> {
            if (!future.isCancelled()) {
                loop.execute(
                        failure == null
                                ? () -> onResult.accept(value)
                                : () -> onFailure.accept(StatusErrors.ofFailure(failure)));
            }
        });
    }
}
