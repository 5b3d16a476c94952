package io.flotilla.gateway.queue;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.api.share.ShareRouter;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.share.Receipt;
import io.flotilla.broker.share.ShareGroups;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcknowledgeRecords;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.SharePartitionId;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One Receive request. It asks the leaders of each topic in turn. If none has records, it waits at all of them without
 * locking anything, and starts again when one does. Confined to a loop.
 */
final class PendingReceive {

    private static final int MESSAGE_BYTES_DEFAULT = 4 << 20;

    /** Brokers exchange messages of up to 16 MiB. */
    private static final int MESSAGE_BYTES_MAX = 16 << 20;

    /** How long even a request without a wait retries, for example while a coordinator is loading. */
    private static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final GatewayContext context;
    private final ShareRouter router;
    private final ReceiveRequest request;
    private final CallContext caller;
    private final Runnable checkGroup;
    private final long waitEndNanos;
    private final long retryEndNanos;
    private final CompletableFuture<ReceiveResponse> result = new CompletableFuture<>();
    private final Deque<Target> untried = new ArrayDeque<>();
    private final List<CompletableFuture<ShareResponse>> waits = new ArrayList<>();
    private int rotation;
    private int rounds;
    private int loopHash;

    /** Of the current round: the last error, and whether any leader has responded without one. */
    private @Nullable FlotillaError error;

    private boolean anyEmpty;

    private record Target(int broker, List<SharePartitionId> partitions) {}

    /** @param checkGroup throws if the caller may no longer use the group */
    PendingReceive(
            GatewayContext context,
            ShareRouter router,
            ReceiveRequest request,
            CallContext caller,
            Runnable checkGroup) {
        this.context = context;
        this.router = router;
        this.request = request;
        this.checkGroup = checkGroup;
        long nowNanos = context.clock().nanos();
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(request.getWaitMs());
        this.caller = caller.until(nowNanos + 2 * Math.max(waitNanos, RETRY_NANOS_MAX));
        long allowedNanos = (this.caller.deadlineNanos() - nowNanos) / 10 * 9;
        this.waitEndNanos = nowNanos + Math.min(waitNanos, allowedNanos);
        this.retryEndNanos = nowNanos + Math.min(Math.max(waitNanos, RETRY_NANOS_MAX), allowedNanos);
    }

    /** @param number differs between calls, and selects the loop and the first leader */
    CompletableFuture<ReceiveResponse> start(int number) {
        // Hashed: the numbers of a consumer's calls can have a period, which would select the same leader every time.
        rotation = (number * 0x9E3779B9) >>> Short.SIZE;
        loopHash = number;
        var topics = request.getTopicsList().stream()
                .map(topic -> context.topics().resolve(topic, 0, AclOperation.READ, caller))
                .toList();
        then(CompletableFutures.allAsList(topics), resolved -> startRound(), this::fail);
        var unused = result.whenComplete(
                (response, failure) -> context.loop(loopHash).execute(this::cancelWaits));
        return result;
    }

    private void startRound() {
        rounds++;
        checkGroup.run();
        error = null;
        anyEmpty = false;
        untried.clear();
        for (String topic : request.getTopicsList()) {
            List<Target> leaders = new ArrayList<>(leaders(List.of(topic)));
            Collections.rotate(leaders, -Math.floorMod(rotation, leaders.size()));
            untried.addAll(leaders);
        }
        rotation++;
        tryNext();
    }

    private List<Target> leaders(List<String> topics) {
        Map<Integer, List<SharePartitionId>> byLeader = new TreeMap<>();
        for (String name : new LinkedHashSet<>(topics)) {
            context.topics().authorize(name, AclOperation.READ, caller);
            TopicImage topic = context.image()
                    .get()
                    .topics()
                    .named(name)
                    .orElseThrow(() -> FlotillaError.notApplied(
                                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic '" + name + "' was deleted")
                            .exception());
            for (int number = 0; number < topic.partitions().size(); number++) {
                byLeader.computeIfAbsent(topic.partitions().get(number).leader(), broker -> new ArrayList<>())
                        .add(ShareGroups.message(new PartitionId(topic.id(), number)));
            }
        }
        return byLeader.entrySet().stream()
                .map(entry -> new Target(entry.getKey(), entry.getValue()))
                .toList();
    }

    private void tryNext() {
        if (result.isDone()) {
            return;
        }
        Target target = untried.poll();
        if (target == null) {
            endRound();
            return;
        }
        // Never cancelled: records in a dropped response would stay locked.
        then(
                call(target, Math.max(1, request.getMaxRecords()), 0),
                response -> onAcquired(response.getAcquired()),
                this::onFailure);
    }

    private CompletableFuture<ShareResponse> call(Target target, int recordsMax, int waitMs) {
        var acquire = AcquireRecords.newBuilder()
                .addAllPartitions(target.partitions())
                .setMaxRecords(recordsMax)
                .setMaxRecordBytes(
                        request.getMaxMessageBytes() == 0
                                ? MESSAGE_BYTES_DEFAULT
                                : Math.min(MESSAGE_BYTES_MAX, request.getMaxMessageBytes()))
                .setLockMs(request.getLockMs())
                .setWaitMs(waitMs);
        return router.peers()
                .call(
                        target.broker(),
                        ShareRequest.newBuilder().setGroup(request.getGroup()).setAcquire(acquire),
                        waitMs + ShareRouter.TIMEOUT_MS);
    }

    private void onAcquired(AcquiredRecords acquired) {
        if (acquired.getRecordsCount() > 0) {
            if (!result.complete(ReceiveResponse.newBuilder()
                    .addAllRecords(acquired.getRecordsList())
                    .build())) {
                undo(acquired.getRecordsList());
            }
        } else if (acquired.hasError()) {
            onFailure(Errors.ofMessage(acquired.getError()));
        } else if (acquired.getFound()) {
            startRound();
        } else {
            anyEmpty = true;
            tryNext();
        }
    }

    /** @param records all of one partition */
    private void undo(List<ReceivedRecord> records) {
        List<Receipt> receipts = records.stream()
                .map(record -> Receipt.decode(record.getReceipt()).orElseThrow())
                .toList();
        PartitionId partition = receipts.get(0).partition();
        var undo = AcknowledgeRecords.newBuilder().setPartition(ShareGroups.message(partition));
        receipts.forEach(receipt ->
                undo.addAcknowledgementsBuilder().setOffset(receipt.offset()).setLockId(receipt.lockId()));
        var unused = router.toLeader(
                partition,
                ShareRequest.newBuilder().setGroup(request.getGroup()).setAcknowledge(undo));
    }

    private void onFailure(FlotillaError cause) {
        if (cause.code().mayPass()) {
            error = cause;
            tryNext();
        } else {
            fail(cause);
        }
    }

    private void endRound() {
        long nowNanos = context.clock().nanos();
        if (error != null && nowNanos < retryEndNanos) {
            context.loop(loopHash).after(BACKOFF_NANOS, () -> run(this::startRound));
        } else if (error != null && !anyEmpty) {
            fail(error);
        } else if (nowNanos >= waitEndNanos) {
            result.complete(ReceiveResponse.getDefaultInstance());
        } else {
            await((int) TimeUnit.NANOSECONDS.toMillis(waitEndNanos - nowNanos) + 1);
        }
    }

    /** The leader that has records is asked first, unless topics must be tried in order. */
    private void await(int waitMs) {
        List<Target> leaders = leaders(request.getTopicsList());
        for (int i = 0; i < leaders.size(); i++) {
            int index = i;
            int round = rounds;
            CompletableFuture<ShareResponse> wait = call(leaders.get(i), 0, waitMs);
            waits.add(wait);
            Runnable onEnded = () -> {
                if (round == rounds) {
                    cancelWaits();
                    rotation = index;
                    startRound();
                }
            };
            then(wait, response -> onEnded.run(), failure -> onEnded.run());
        }
    }

    private void cancelWaits() {
        waits.forEach(wait -> wait.cancel(false));
        waits.clear();
    }

    private void fail(FlotillaError cause) {
        result.completeExceptionally(cause.exception());
    }

    private <T> void then(CompletableFuture<T> future, Consumer<T> onResult, Consumer<FlotillaError> onFailure) {
        var unused = future.whenComplete((value, failure) -> {
            if (!future.isCancelled()) {
                context.loop(loopHash)
                        .execute(() -> run(
                                failure == null
                                        ? () -> onResult.accept(value)
                                        : () -> onFailure.accept(
                                                StatusErrors.ofFailure(CallbackFuture.cause(failure)))));
            }
        });
    }

    private void run(Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            fail(e.error());
        }
    }
}
