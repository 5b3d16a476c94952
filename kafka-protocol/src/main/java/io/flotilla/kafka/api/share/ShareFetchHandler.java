package io.flotilla.kafka.api.share;

import static org.apache.kafka.common.requests.ShareRequestMetadata.FINAL_EPOCH;
import static org.apache.kafka.common.requests.ShareRequestMetadata.INITIAL_EPOCH;

import com.google.common.collect.Maps;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.share.ShareSessionCache.Key;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Handles the ShareFetch and ShareAcknowledge requests of one connection, one at a time. Confined to the connection's
 * event loop.
 */
public final class ShareFetchHandler {
    /** Slows a client that retries at once. */
    private static final int LIMIT_PAUSE_MS = 500;

    private final KafkaContext context;
    private final ScheduledExecutorService loop;
    private final CallMemory memory;
    private final BooleanSupplier credentialsExpired;
    private final ShareSessionCache sessions;
    private final ShareSessionCache.Connection connection;
    private @Nullable PendingShareFetch pending;

    /** A request's session, or null and the reason. */
    private record Lookup(@Nullable ShareSession session, ApiError error) {
        static Lookup of(ShareSession session) {
            return new Lookup(session, ApiError.NONE);
        }

        static Lookup failed(Errors code, String message) {
            return new Lookup(null, new ApiError(code, message));
        }
    }

    public ShareFetchHandler(
            KafkaContext context,
            ShareSessionCache sessions,
            ScheduledExecutorService loop,
            CallMemory memory,
            BooleanSupplier credentialsExpired) {
        this.context = context;
        this.loop = loop;
        this.memory = memory;
        this.credentialsExpired = credentialsExpired;
        this.sessions = sessions;
        this.connection = new ShareSessionCache.Connection(memory);
    }

    public CompletableFuture<ShareFetchResponseData> fetch(ShareFetchRequestData body, CallContext caller) {
        Map<PartitionId, ShareRanges> acks = new LinkedHashMap<>();
        body.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> partition
                                .acknowledgementBatches()
                                .forEach(batch -> acks.computeIfAbsent(
                                                ShareSession.id(topic.topicId(), partition.partitionIndex()),
                                                id -> new ShareRanges(body.isRenewAck()))
                                        .add(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))));
        var key = new Key(caller.principal(), body.groupId(), body.memberId());
        Lookup found = check(key, caller)
                .or(() -> check(body, !acks.isEmpty()))
                .map(ShareFetchHandler::asKafka)
                .orElseGet(() -> open(key, body));
        ShareSession session = found.session();
        if (session == null) {
            ApiError error = found.error();
            var response = new ShareFetchResponseData()
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message());
            var rejected = new CompletableFuture<ShareFetchResponseData>();
            int pauseMs = error.is(Errors.SHARE_SESSION_LIMIT_REACHED) ? Math.min(body.maxWaitMs(), LIMIT_PAUSE_MS) : 0;
            var unused = loop.schedule(() -> rejected.complete(response), pauseMs, TimeUnit.MILLISECONDS);
            return rejected;
        }
        var fetch = new PendingShareFetch(context, loop, memory, session, body, caller, credentialsExpired);
        pending = fetch;
        CompletableFuture<ShareFetchResponseData> response =
                fetch.start(acknowledge(key, session, body.shareSessionEpoch(), acks, caller));
        var unused = response.whenComplete((done, failure) -> pending = null);
        return response;
    }

    public CompletableFuture<ShareAcknowledgeResponseData> acknowledge(
            ShareAcknowledgeRequestData body, CallContext caller) {
        var key = new Key(caller.principal(), body.groupId(), body.memberId());
        Lookup found = check(key, caller)
                .map(ShareFetchHandler::asKafka)
                .orElseGet(() -> advance(key, body.shareSessionEpoch()));
        ShareSession session = found.session();
        if (session == null) {
            ApiError error = found.error();
            return CompletableFuture.completedFuture(new ShareAcknowledgeResponseData()
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()));
        }
        Map<PartitionId, ShareRanges> acks = new LinkedHashMap<>();
        body.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    ShareRanges ranges = acks.computeIfAbsent(
                            ShareSession.id(topic.topicId(), partition.partitionIndex()),
                            id -> new ShareRanges(body.isRenewAck()));
                    partition
                            .acknowledgementBatches()
                            .forEach(batch ->
                                    ranges.add(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()));
                }));
        return acknowledge(key, session, body.shareSessionEpoch(), acks, caller).thenApply(results -> {
            var built = new ShareResponses(context, key.group());
            results.forEach(built::setAcknowledged);
            return built.toAcknowledgeResponse();
        });
    }

    /** Also closes the session, if this is its final request. */
    private CompletableFuture<Map<PartitionId, Optional<FlotillaError>>> acknowledge(
            Key key, ShareSession session, int epoch, Map<PartitionId, ShareRanges> acks, CallContext caller) {
        Map<PartitionId, CompletableFuture<Optional<FlotillaError>>> results = new LinkedHashMap<>();
        acks.forEach((id, batches) -> results.put(
                id,
                batches.error.isPresent()
                        ? CompletableFuture.completedFuture(batches.error)
                        : context.shares().acknowledge(session.group, session.owner, id, batches.ranges, caller)));
        if (epoch == FINAL_EPOCH) {
            sessions.close(key);
        }
        return CompletableFutures.allAsList(List.copyOf(results.values()))
                .thenApply(done -> Maps.transformValues(results, CompletableFuture::join));
    }

    private Optional<FlotillaError> check(Key key, CallContext caller) {
        return key.group() == null
                ? ShareMembershipHandler.invalid("the group id is null; set group.id")
                : context.shares()
                        .checkGroup(key.group(), caller)
                        .or(() -> ShareMembershipHandler.checkMemberId(key.member()))
                        .or(() -> GroupRequestValidation.group(key.group()));
    }

    private static Optional<FlotillaError> check(ShareFetchRequestData body, boolean acknowledges) {
        if (body.isRenewAck()
                && (body.maxBytes() != 0 || body.minBytes() != 0 || body.maxRecords() != 0 || body.maxWaitMs() != 0)) {
            return ShareMembershipHandler.invalid(
                    "with IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0");
        }
        return acknowledges && body.shareSessionEpoch() == INITIAL_EPOCH
                ? ShareMembershipHandler.invalid(
                        "the request that opens a share session must not have acknowledgements")
                : Optional.empty();
    }

    private static Lookup asKafka(FlotillaError error) {
        return Lookup.failed(KafkaErrors.ofCoordinator(error), KafkaErrors.message(error));
    }

    /** Opens or continues a fetch's session. */
    private Lookup open(Key key, ShareFetchRequestData body) {
        Lookup found = body.shareSessionEpoch() == INITIAL_EPOCH ? create(key) : advance(key, body.shareSessionEpoch());
        ShareSession session = found.session();
        if (session == null || session.update(body)) {
            return found;
        }
        sessions.close(key);
        return limitReached(
                key, "a share session can have " + ShareSession.PARTITIONS_MAX + " partitions; subscribe to fewer");
    }

    private Lookup create(Key key) {
        ShareSession session =
                sessions.open(key, connection, () -> new ShareSession(key.group(), key.member(), context));
        return session != null
                ? Lookup.of(session)
                : limitReached(
                        key,
                        "a connection can have " + ShareSessionCache.SESSIONS_PER_CONNECTION_MAX
                                + " share sessions; use more connections");
    }

    /** Kafka's client only logs this error's code, and retries. */
    private Lookup limitReached(Key key, String message) {
        context.warn("Rejected a member of share group '" + key.group() + "': " + message);
        return Lookup.failed(Errors.SHARE_SESSION_LIMIT_REACHED, message);
    }

    private Lookup advance(Key key, int epoch) {
        ShareSession session = sessions.find(key);
        if (session == null && epoch != INITIAL_EPOCH) {
            return Lookup.failed(
                    Errors.SHARE_SESSION_NOT_FOUND,
                    "the member has no share session on this broker; fetch with epoch 0");
        } else if (session == null || !session.advance(epoch)) {
            return Lookup.failed(
                    Errors.INVALID_SHARE_SESSION_EPOCH,
                    "the share session does not expect epoch " + epoch + "; fetch with epoch 0");
        }
        return Lookup.of(session);
    }

    /** Makes a waiting fetch respond now. */
    public void endWait() {
        if (pending != null) {
            pending.endWait();
        }
    }

    /** Call it after cancelling the request in flight, whose unsent records must not count as delivered. */
    public void close() {
        sessions.closeAll(connection);
    }
}
