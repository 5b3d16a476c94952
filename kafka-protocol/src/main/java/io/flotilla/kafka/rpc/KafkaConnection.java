package io.flotilla.kafka.rpc;

import com.google.common.base.Ascii;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.ConnectionQuotas;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.network.SliceFileRegion;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.kafka.api.KafkaApis;
import io.flotilla.kafka.api.KafkaSessions;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.PendingResponse;
import io.flotilla.kafka.protocol.EncodedResponse;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.kafka.protocol.ThrottleTimes;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.wire.StatusErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Kafka client's connection. Responses leave in request order. Consecutive produce requests overlap, so that they
 * share an fsync; any other request waits for those before it. Confined to the event loop.
 *
 * <p>Unless the socket fails or memory is short, the connection drains before it closes. A producer resends a request
 * whose response was dropped, and without idempotence that duplicates its records.
 */
final class KafkaConnection extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

    /** The most pipelined produce requests. librdkafka sends one per partition, with no practical default limit. */
    private static final int IN_FLIGHT_MAX = 1_024;

    /** A new connection waits for up to 5 s while the broker catches up with the metadata. */
    private static final int CATCH_UP_POLLS_MAX = 50;

    private static final long CATCH_UP_POLL_MS = 100;

    private static final int CLIENT_ID_CHARS_MAX = 100;

    private static final Set<SupportedApi> PUBLIC_APIS =
            EnumSet.of(SupportedApi.API_VERSIONS, SupportedApi.SASL_HANDSHAKE, SupportedApi.SASL_AUTHENTICATE);

    /** These can wait for minutes, and a retry duplicates nothing, so a shutdown does not wait for them. */
    private static final Set<SupportedApi> LONG_POLLS =
            EnumSet.of(SupportedApi.FETCH, SupportedApi.JOIN_GROUP, SupportedApi.SYNC_GROUP);

    /** The keys of the requests with which a member commits and leaves. A closing client may not await them. */
    private static final Set<Short> COMMIT_AND_LEAVE = Set.of(
            ApiKeys.OFFSET_COMMIT.id,
            ApiKeys.LEAVE_GROUP.id,
            ApiKeys.CONSUMER_GROUP_HEARTBEAT.id,
            ApiKeys.SHARE_GROUP_HEARTBEAT.id);

    private final Channel channel;
    private final LingeringClose closer;
    private final KafkaContext broker;
    private final MemoryBudget.Connection memory;

    /** Counts the memory of in-flight requests and unsent responses. */
    private final MemoryBudget.Account account;

    private final FrameReader frames;
    private final KafkaApis apis;
    private final SaslSession session;
    private final String host;
    private final Queue<InFlight> inFlight = new ArrayDeque<>();

    /** A complete request that waits for those before it. */
    private FrameReader.@Nullable Frame next;

    /** The last request is still being converted. */
    private boolean submitting;

    /** Set while the client is throttled, or the broker catches up; no request is read until a timer clears it. */
    private boolean muted;

    private long mutedUntilNanos;

    /** Whether the last request had a request_percentage. If not, the time to decode the next one is not measured. */
    private boolean timed;

    private boolean lastWasProduce;
    private @Nullable Future<?> unmuteTimer;
    private int unsentResponses;

    /** No further request starts, and the connection closes after the last response. */
    private boolean draining;

    /** The client has disconnected and its requests had to wait, so it may have committed on a new connection. */
    private boolean commitsAreStale;

    private boolean closed;
    private String clientId = "";

    private record Header(SupportedApi api, short version, int correlationId, long startNanos) {}

    /**
     * The header is null for a raw SASL token, and the caller for a request that needs no authentication.
     *
     * @param timeQuota the caller's request_percentage
     */
    private record InFlight(
            @Nullable Header header,
            @Nullable CallContext caller,
            ClientQuotas.@Nullable Quota timeQuota,
            int chargedBytes,
            CompletableFuture<Optional<ApiMessage>> response) {}

    KafkaConnection(
            KafkaContext context, KafkaSessions sessions, Channel channel, ResponseBuffers buffers, long reauthMs) {
        this.channel = channel;
        this.closer = new LingeringClose(channel, context.data().clock());
        this.broker = context;
        this.memory = context.budget().connect(reason -> execute(() -> evict(reason)));
        this.account = memory.openAccount();
        this.frames =
                new FrameReader(channel.alloc(), memory, context.budget().limitBytes(), () -> execute(this::advance));
        this.host = ClientSecurity.host(channel);
        this.session =
                new SaslSession(context.security(), channel, context.data().clock(), reauthMs);
        this.apis = new KafkaApis(
                context,
                sessions,
                channel.eventLoop(),
                account,
                () -> new StoredRecords.Factory(
                        account.newResponse(), response -> new NettyRecords(channel, buffers, response)),
                session::hasExpired);
    }

    /** Closes the connection once the requests that have started have their responses. Any thread. */
    void shutDown() {
        execute(() -> {
            draining = true;
            apis.endShareWait();
            Header oldest = inFlight.isEmpty() ? null : inFlight.element().header();
            if (oldest != null && LONG_POLLS.contains(oldest.api())) {
                cancelInFlight();
            }
            advance();
        });
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        awaitAdmission(CATCH_UP_POLLS_MAX);
    }

    /**
     * The protocol has no error for a broker that is starting or has too many connections, and even ApiVersions depends
     * on the metadata.
     */
    private void awaitAdmission(int pollsLeft) {
        ConnectionQuotas.Excess excess = ConnectionQuotas.excess(channel);
        boolean caughtUp = broker.security().caughtUp().getAsBoolean();
        Optional<String> refusal = broker.security().closedBecause().get();
        muted = excess != null || !caughtUp || refusal.isPresent();
        if (refusal.isPresent() || (excess != null && !excess.waits())) {
            refusal.ifPresent(this::warnClosing);
            execute(this::close);
        } else if (muted && pollsLeft == 0) {
            warnClosing(ClientSecurity.NOT_CAUGHT_UP.message());
            close();
        } else if (muted) {
            Runnable poll = () -> {
                awaitAdmission(excess == null ? pollsLeft - 1 : pollsLeft);
                advance();
            };
            unmuteTimer = channel.eventLoop().schedule(poll, CATCH_UP_POLL_MS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
        if (closed || draining) {
            ReferenceCountUtil.release(read);
            return;
        }
        frames.add((ByteBuf) read);
        advance();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        execute(this::advance); // may be fired within a write
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        draining |= ConnectionQuotas.excess(channel) != null;

        advance();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof IdleStateEvent && inFlight.isEmpty()) {
            close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause.getCause() instanceof SSLException) {
            LOG.debug("Lost the connection of Kafka client {}", channel.remoteAddress(), cause);
            var unused = channel.close();
        } else {
            logFailure(cause);
            close();
        }
    }

    /** Drops the command with which gRPC closes a connection that never completed an HTTP/2 handshake. */
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        var unused = message instanceof ByteBuf || message instanceof FileRegion
                ? context.write(message, promise)
                : promise.setSuccess();
    }

    private void advance() {
        if (closed) {
            return;
        }
        try {
            sendResponses();
        } catch (RuntimeException e) {
            logFailure(e);
            draining = true;
            cancelInFlight(); // their responses cannot follow a missing one
        }
        draining |= session.hasFailed() || apis.hasRedirected();
        try {
            startRequests();
        } catch (RuntimeException e) {
            logFailure(e);
            draining = true;
        }
        if (draining && inFlight.isEmpty()) {
            release();
            closer.start();
        } else if (channel.isActive()) {
            channel.config().setAutoRead(draining || !frames.hasBacklog());
        }
    }

    private void sendResponses() {
        boolean wrote = false;
        try {
            while (channel.isActive()
                    && !inFlight.isEmpty()
                    && inFlight.element().response().isDone()) {
                InFlight request = inFlight.remove();
                account.release(request.chargedBytes());
                Optional<ApiMessage> response = request.response().join();
                if (response.isPresent()) {
                    long startNanos = request.timeQuota() == null ? 0 : broker.nowNanos();
                    send(encode(request, response.get()));
                    recordTime(request.timeQuota(), startNanos);
                    wrote = true;
                }
                Header header = request.header();
                if (header != null) {
                    long nanos = broker.data().clock().nanos() - header.startNanos();
                    broker.data().events().onKafkaRequest(header.api().key().name, header.version(), nanos);
                }
            }
        } finally {
            if (wrote) {
                channel.flush();
            }
        }
    }

    /**
     * A producer with acks=0 or a closing consumer may disconnect right after its last request, so the received produce
     * requests and those of {@link #COMMIT_AND_LEAVE} still run, in order. The others are dropped.
     */
    private void startRequests() {
        if (!channel.isActive() && !isCommittingOrLeaving()) {
            cancelInFlight();
        }
        while (mayReadNextFrame()) {
            if (next == null) {
                next = frames.next(session.isAuthenticated(), session.expectsRawToken());
            }
            FrameReader.Frame frame = next;
            if (frame == null) {
                if (!channel.isActive() && !frames.hasBacklog()) {
                    close();
                }
                return;
            }
            short apiKey = session.expectsRawToken() ? -1 : frame.body().getShort(0);
            boolean produce = apiKey == ApiKeys.PRODUCE.id;
            if (!produce && !channel.isActive()) {
                cancelInFlight(); // no response is sent, so nothing else would remove them
            }
            if (!produce && !channel.isActive() && !runsAfterDisconnect(apiKey)) {
                next = null;
                frame.release();
            } else if (produce || inFlight.isEmpty()) {
                next = null;
                lastWasProduce = produce;
                // It can finish on another thread before the next request is read, which has then waited all the same.
                commitsAreStale |= !channel.isActive() && apiKey == ApiKeys.OFFSET_COMMIT.id;
                start(frame);
            } else {
                return;
            }
        }
        commitsAreStale |= !channel.isActive() && isCommittingOrLeaving();
    }

    private boolean runsAfterDisconnect(short apiKey) {
        return apiKey == ApiKeys.OFFSET_COMMIT.id ? !commitsAreStale : COMMIT_AND_LEAVE.contains(apiKey);
    }

    /** Reads ahead only after produce requests: a frame queued behind a long poll could hold memory indefinitely. */
    private boolean mayReadNextFrame() {
        if (submitting || draining) {
            return false;
        } else if (!channel.isActive()) {
            return !isCommittingOrLeaving();
        }
        return channel.isWritable()
                && !muted
                && (inFlight.isEmpty() || (lastWasProduce && inFlight.size() < IN_FLIGHT_MAX));
    }

    /** Such a request is the only one in flight. A commit would be rejected if its member's leave overtook it. */
    private boolean isCommittingOrLeaving() {
        InFlight oldest = inFlight.peek();
        if (oldest == null || oldest.response().isDone()) {
            return false;
        }
        Header header = oldest.header();
        return header != null && COMMIT_AND_LEAVE.contains(header.api().key().id);
    }

    private void start(FrameReader.Frame frame) {
        Header header = null;
        CallContext caller = null;
        ClientQuotas.Quota timeQuota = null;
        long startNanos = timed ? broker.nowNanos() : 0;
        int chargedBytes = lastWasProduce ? 0 : frame.body().readableBytes();
        PendingResponse pending;
        try {
            if (session.expectsRawToken()) {
                pending = PendingResponse.of(session.authenticate(ByteBufUtil.getBytes(frame.body())));
            } else {
                KafkaRequest request = KafkaRequest.decode(
                        frame.body().nioBuffer(), broker.budget().limitBytes());
                clientId = request.clientId();
                header = new Header(
                        request.api(),
                        request.version(),
                        request.correlationId(),
                        broker.data().clock().nanos());
                chargedBytes += request.decodedBytes();
                caller = PUBLIC_APIS.contains(request.api())
                        ? null
                        : admit(frame.body().readableBytes());
                timeQuota = timeQuota(request.api(), caller);
                pending = caller == null ? PendingResponse.of(handlePublic(request)) : apis.handle(request, caller);
                recordTime(timeQuota, timed ? startNanos : header.startNanos());
                timed = timeQuota != null;
            }
        } catch (RuntimeException e) {
            frame.release();
            throw e;
        }
        account.charge(chargedBytes);
        inFlight.add(new InFlight(header, caller, timeQuota, chargedBytes, pending.response()));
        // The reservation outlives the frame, to cover the converted batches until they are appended.
        MemoryBudget.Reservation reservation = frame.reservation();
        var unusedConsumed = pending.consumed().whenComplete((done, failure) -> reservation.release());
        var unusedResponse = pending.response().whenComplete((done, failure) -> execute(this::advance));
        if (pending.submitted().isDone()) {
            frame.body().release();
            return;
        }
        submitting = true;
        var unusedSubmitted = pending.submitted().whenComplete((done, failure) -> {
            frame.body().release();
            execute(() -> {
                submitting = false;
                advance();
            });
        });
    }

    private CompletableFuture<? extends ApiMessage> handlePublic(KafkaRequest request) {
        return switch (request.api()) {
            case SASL_HANDSHAKE -> CompletableFuture.completedFuture(session.handshake(request));
            case SASL_AUTHENTICATE ->
                session.authenticate(
                        request.body(SaslAuthenticateRequestData.class).authBytes());
            case API_VERSIONS ->
                CompletableFuture.completedFuture(
                        session.isExchanging()
                                ? request.errorResponse(Errors.ILLEGAL_SASL_STATE, "the SASL exchange is not complete")
                                : apis.apiVersions(request));
            default -> throw request.noHandler();
        };
    }

    /**
     * Throws a FlotillaException, which closes the connection, unless the client is authenticated and within its quota.
     */
    private CallContext admit(int requestBytes) {
        CallContext caller = caller();
        broker.security().admit(channel, caller);
        if (lastWasProduce) {
            mute(broker.security().quotas().record(caller, QuotaKey.Type.PRODUCER_BYTE_RATE, requestBytes));
        }
        return caller;
    }

    private CallContext caller() {
        return CallContext.ofClient(
                        session.principal(), clientId, host, broker.security().listener())
                .withSource(session.source());
    }

    /** As in Kafka, SASL requests are exempt, and so is ApiVersions before a login. */
    private ClientQuotas.@Nullable Quota timeQuota(SupportedApi api, @Nullable CallContext caller) {
        ClientQuotas quotas = broker.security().quotas();
        if (!quotas.isInUse(QuotaKey.Type.REQUEST_PERCENTAGE)) {
            return null;
        }
        CallContext known = caller;
        if (api == SupportedApi.API_VERSIONS && session.isAuthenticated()) {
            try {
                known = caller();
            } catch (FlotillaException e) {
                return null; // the next request is refused, unless it starts a login
            }
        }
        return known == null
                ? null
                : quotas.find(known, QuotaKey.Type.REQUEST_PERCENTAGE).orElse(null);
    }

    private void recordTime(ClientQuotas.@Nullable Quota quota, long startNanos) {
        if (quota != null) {
            broker.security().quotas().recordRequestTime(quota, broker.nowNanos() - startNanos);
        }
    }

    /** KIP-219: the response tells the client to pause, and the connection is muted in case it does not. */
    private void throttle(InFlight request, ApiMessage response) {
        CallContext caller = request.caller();
        long delayNanos = caller == null ? 0 : rateDelayNanos(caller, response);
        ClientQuotas.Quota timeQuota = request.timeQuota();
        if (timeQuota != null) {
            delayNanos = Math.max(delayNanos, broker.security().quotas().recordRequestTime(timeQuota, 0));
        }
        if (delayNanos > 0) {
            ThrottleTimes.set(response, delayNanos);
            mute(delayNanos);
        }
    }

    /** The pause for the quota on bytes or on mutations that applies to this response. */
    private long rateDelayNanos(CallContext caller, ApiMessage response) {
        ClientQuotas quotas = broker.security().quotas();
        if (response instanceof ProduceResponseData) {
            return quotas.delayNanos(caller, QuotaKey.Type.PRODUCER_BYTE_RATE);
        } else if (response instanceof FetchResponseData fetched) {
            if (session.hasExpired()) { // during a long poll; the client fetches again once it has authenticated
                StoredRecords.release(fetched);
            }
            long bytes = fetched.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .mapToLong(FetchResponse::recordsSize)
                    .sum();
            return quotas.record(caller, QuotaKey.Type.CONSUMER_BYTE_RATE, bytes);
        } else if (response instanceof ShareFetchResponseData fetched) {
            long bytes = fetched.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .mapToLong(ShareFetchResponse::recordsSize)
                    .sum();
            return quotas.record(caller, QuotaKey.Type.CONSUMER_BYTE_RATE, bytes);
        } else if (response instanceof CreateTopicsResponseData created) {
            return TimeUnit.MILLISECONDS.toNanos(created.throttleTimeMs());
        } else if (response instanceof DeleteTopicsResponseData deleted) {
            return TimeUnit.MILLISECONDS.toNanos(deleted.throttleTimeMs());
        }
        return response instanceof CreatePartitionsResponseData extended
                ? TimeUnit.MILLISECONDS.toNanos(extended.throttleTimeMs())
                : 0;
    }

    /** A shorter pause does not end a longer one. */
    private void mute(long nanos) {
        if (nanos == 0) {
            return;
        }
        long untilNanos = broker.nowNanos() + nanos;
        if (muted && unmuteTimer != null) {
            if (untilNanos - mutedUntilNanos <= 0) {
                return;
            }
            unmuteTimer.cancel(false);
        }
        muted = true;
        mutedUntilNanos = untilNanos;
        Runnable unmute = () -> {
            muted = false;
            advance();
        };
        unmuteTimer = channel.eventLoop().schedule(unmute, nanos, TimeUnit.NANOSECONDS);
    }

    private ResponseFrame encode(InFlight request, ApiMessage response) {
        try {
            throttle(request, response);
            Header header = request.header();
            return header == null
                    ? ResponseFrame.ofToken(channel.alloc(), ((SaslAuthenticateResponseData) response).authBytes())
                    : ResponseFrame.of(channel.alloc(), header.correlationId(), response, header.version());
        } finally {
            releaseRecords(response);
        }
    }

    private void releaseRecords(ApiMessage response) {
        if (response instanceof FetchResponseData fetched) {
            StoredRecords.release(fetched);
        } else if (response instanceof EncodedResponse encoded) {
            account.release(encoded.sizeBytes());
        }
    }

    private void send(ResponseFrame frame) {
        int bytes = frame.memoryBytes() - frame.chargedBytes();
        if (unsentResponses++ == 0) {
            account.resetStallTimer(true);
        }
        account.charge(bytes);
        // A fetch response can be tens of megabytes, so each part that is sent resets the stall timer.
        Runnable onProgress = () -> account.resetStallTimer(true);
        frame.writeTo(channel, onProgress, this::warnStalled).addListener(written -> {
            closer.onWritten();
            account.release(bytes);
            account.resetStallTimer(--unsentResponses > 0);
        });
    }

    private void warnStalled() {
        warnClosing("it did not read a fetch response within " + SliceFileRegion.STALL_TIMEOUT_MS
                + " ms, and the response keeps a deleted segment open");
    }

    private void evict(String reason) {
        if (channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0); // frees the kernel's buffers too
        }
        warnClosing("the node reached network.memory.max.bytes and " + reason);
        close();
    }

    private void logFailure(Throwable failure) {
        Throwable cause = StatusErrors.unwrap(failure);
        if (cause instanceof InvalidFrameException || cause instanceof FlotillaException) {
            warnClosing(String.valueOf(cause.getMessage()));
        } else if (!(cause instanceof RejectedExecutionException)) { // the broker is shutting down
            LOG.error("Failed to handle a request of Kafka client {}", channel.remoteAddress(), cause);
        }
    }

    private void warnClosing(String reason) {
        broker.warn("Closing the connection of Kafka client '" + Ascii.truncate(clientId, CLIENT_ID_CHARS_MAX, "...")
                + "' at " + channel.remoteAddress() + ": " + reason);
    }

    private void cancelInFlight() {
        for (InFlight request = inFlight.poll(); request != null; request = inFlight.poll()) {
            account.release(request.chargedBytes());
            if (!request.response().cancel(false) && !request.response().isCompletedExceptionally()) {
                request.response().join().ifPresent(this::releaseRecords);
            }
        }
    }

    private void close() {
        release();
        var unused = channel.close();
    }

    private void release() {
        if (closed) {
            return;
        }
        closed = true;
        cancelInFlight();
        apis.close();
        if (unmuteTimer != null) {
            unmuteTimer.cancel(false);
        }
        memory.close();
        frames.close();
        if (next != null) {
            next.release();
            next = null;
        }
    }

    /** Any thread. */
    private void execute(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a task for Kafka client {}: the listener has stopped", channel.remoteAddress());
        }
    }
}
