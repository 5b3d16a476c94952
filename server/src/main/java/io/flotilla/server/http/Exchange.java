package io.flotilla.server.http;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Date;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/** One request and its response. Only the first response is sent. Thread-safe, unless a method says otherwise. */
public final class Exchange {
    private static final int WRITE_BYTES_MAX = 32 << 10;

    private final HttpConnection connection;
    private final HttpRequest request;
    private final AtomicBoolean responded = new AtomicBoolean();
    private final AtomicLong unsentBytes = new AtomicLong();
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private volatile MemoryBudget.@Nullable Account account;
    private volatile boolean responseReserved;
    private volatile LongUnaryOperator meter = bytes -> 0;
    private volatile Runnable onDrained = () -> {};
    private volatile Consumer<FlotillaError> onStreamFailure = error -> {};

    // Event loop only.
    private @Nullable RequestBody body;
    private boolean requestRead;
    private boolean keepAlive;
    private boolean streaming;
    private boolean ended;
    private boolean fixedDeadline;
    private int pendingWrites;

    Exchange(HttpConnection connection, HttpRequest request) {
        this.connection = connection;
        this.request = request;
        this.keepAlive = HttpUtil.isKeepAlive(request);
    }

    public String method() {
        return request.method().name();
    }

    public HttpHeaders headers() {
        return request.headers();
    }

    String uri() {
        return request.uri();
    }

    public boolean hasBody() {
        return headers().contains("Transfer-Encoding") || HttpUtil.getContentLength(request, 0L) > 0;
    }

    public InetAddress localAddress() {
        return connection.channel.localAddress().getAddress();
    }

    public int localPort() {
        return connection.channel.localAddress().getPort();
    }

    public InetAddress remoteAddress() {
        return connection.channel.remoteAddress().getAddress();
    }

    /**
     * Counts the connection against http.api.max.connections and the response against the budget. Event loop only.
     *
     * @return an account for other memory that the request holds; released when the exchange finishes
     */
    public CallMemory admit(MemoryBudget budget) {
        MemoryBudget.Account opened = connection.admit(budget).openAccount();
        account = opened;
        return opened;
    }

    /** Authenticates, then runs {@code next} on the event loop, or sends an error. Call from the route's handler. */
    public void authenticate(Consumer<CallContext> next) {
        CompletableFuture<Identity> pending =
                connection.security.authenticate(connection.channel, headers().get("Authorization"));
        Runnable resume = () -> run(() -> {
            Identity identity = pending.join();
            var caller = new CallContext(
                            identity.principal(),
                            clientId(),
                            remoteAddress().getHostAddress(),
                            CallContext.HTTP_LISTENER,
                            Long.MAX_VALUE,
                            "")
                    .withSource(identity.source());
            every(
                    Identity.CHECK_INTERVAL_MS,
                    () -> connection
                            .security
                            .revocation(identity)
                            .ifPresent(reason ->
                                    failStream(FlotillaError.notApplied(ErrorCode.NETWORK_EXCEPTION, reason))));
            next.accept(caller);
        });
        if (pending.isDone()) {
            resume.run();
        } else {
            var unused = pending.whenComplete((identity, failure) -> connection.execute(resume));
        }
    }

    /** Netty decodes header values as Latin-1. */
    private String clientId() {
        byte[] sent = headers().get("Flotilla-Client-Id", "").getBytes(StandardCharsets.ISO_8859_1);
        return new String(sent, StandardCharsets.UTF_8);
    }

    public ClientSecurity security() {
        return connection.security;
    }

    /** "Password" and "Bearer", if this connection may log in with a password or a token. */
    public List<String> loginSchemes() {
        List<String> mechanisms = connection.security.mechanisms(connection.channel);
        boolean passwords = !connection.security.authenticator().refusesClearPasswords();
        return mechanisms.stream()
                .filter(mechanism -> (passwords && Authenticator.usesPassword(mechanism))
                        || mechanism.equals(Authenticator.OAUTHBEARER))
                .map(mechanism -> mechanism.equals(Authenticator.OAUTHBEARER) ? "Bearer" : "Password")
                .distinct()
                .toList();
    }

    /** Counts the connection against the caller's and its address's quotas; throws at a limit. Event loop only. */
    public void admit(CallContext caller) {
        if (!connection.countedAsNew) {
            Optional<FlotillaError> refusal =
                    security().quotas().admitConnection(remoteAddress(), 0).refusal();
            if (refusal.isPresent()) {
                throw refusal.get().exception();
            }
            connection.countedAsNew = true;
        }
        connection.security.admit(connection.channel, caller);
    }

    /** Sets a quota function, which maps the bytes written to the nanoseconds before they count as drained. */
    public void meter(LongUnaryOperator bytesToDelayNanos) {
        meter = bytesToDelayNanos;
    }

    /** Passes the complete body to {@code onRead}, or responds with an error. Call from the route's handler. */
    public void readBody(MemoryBudget budget, Consumer<RequestBody> onRead) {
        readBody(budget, length -> 0, onRead);
    }

    /** @param overheadBytes maps the body's length to the most additional memory that serving it takes */
    public void readBody(MemoryBudget budget, LongUnaryOperator overheadBytes, Consumer<RequestBody> onRead) {
        body = new RequestBody(connection, this, request, connection.admit(budget), overheadBytes, onRead);
        if (requestRead) { // an empty body arrives with the headers, before a password is checked
            body.add(LastHttpContent.EMPTY_LAST_CONTENT);
        }
    }

    void onContent(HttpContent content) {
        if (content instanceof LastHttpContent) {
            requestRead = true;
            connection.decoder.pause();
        }
        if (body != null && !responded.get()) {
            body.add(content);
        }
    }

    /** Runs a step of the request on this thread. An exception fails the request instead of the thread. */
    public void run(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /**
     * Runs a step on the executor, unless the exchange finishes first. In that case the queued task drops its reference
     * to the step, so that closed connections hold no memory in the executor's queue.
     */
    public void runOn(Executor executor, Runnable step) {
        AtomicReference<@Nullable Runnable> pending = new AtomicReference<>(() -> run(step));
        onFinished(() -> pending.set(null));
        executor.execute(() -> {
            Runnable task = pending.getAndSet(null);
            if (task != null) {
                task.run();
            }
        });
    }

    /** Runs a step on the event loop at an interval, until the exchange finishes. */
    public void every(long ms, Runnable step) {
        connection.execute(() -> {
            Future<?> timer = connection
                    .channel
                    .eventLoop()
                    .scheduleWithFixedDelay(() -> run(step), ms, ms, TimeUnit.MILLISECONDS);
            onFinished(() -> timer.cancel(false));
        });
    }

    /** Responds with the failure as JSON, or ends a stream with it. */
    public void fail(Throwable failure) {
        if (RegistryException.appliesTo(uri())) {
            RegistryException known = RegistryException.of(failure, uri());
            known.sendTo(this);
            failStream(FlotillaError.unknown(ErrorCode.UNKNOWN_SERVER_ERROR, String.valueOf(known.getMessage())));
            return;
        }
        HttpException known = HttpException.of(failure);
        respond(known.status(), Json.CONTENT_TYPE, known.headers(), Json.error(known.error()));
        failStream(known.error());
    }

    /** Ends a started stream with the error. Has no effect on a response that is not streamed. */
    public void failStream(FlotillaError error) {
        onStreamFailure.accept(error);
    }

    public void respond(int status, String contentType, Map<String, String> headers, ByteString content) {
        if (responded.compareAndSet(false, true)) {
            charge(content.size());
            connection.execute(() -> {
                HttpResponse head = head(status, contentType);
                headers.forEach(head.headers()::set);
                if (status == 401 && headers().contains("X-Requested-With")) {
                    // A page with its own login form. Browsers prompt only for the Basic scheme.
                    head.headers().set("WWW-Authenticate", loginSchemes());
                } else if (connection.security.authenticator().refusesClearPasswords()) {
                    head.headers().remove("WWW-Authenticate"); // a browser would prompt for the password, and send it
                }
                head.headers().set("Content-Length", content.size());
                writeHead(head);
                writeContent(content);
                writeEnd();
            });
        }
    }

    /**
     * Starts a 200 response of unknown length.
     *
     * @param onDrained runs whenever everything sent has been written
     * @param onFailure receives an error after the start; may report it to the client and end the stream
     */
    public void startStream(String contentType, Runnable onDrained, Consumer<FlotillaError> onFailure) {
        this.onDrained = onDrained;
        this.onStreamFailure = onFailure;
        if (responded.compareAndSet(false, true)) {
            connection.execute(() -> {
                HttpResponse head = head(200, contentType);
                head.headers().set("X-Accel-Buffering", "no"); // by default nginx forwards only full buffers
                boolean chunked = !request.protocolVersion().equals(HttpVersion.HTTP_1_0) && !method().equals("HEAD");
                HttpUtil.setTransferEncodingChunked(head, chunked);
                keepAlive &= chunked;
                streaming = true;
                writeHead(head);
            });
        }
    }

    public void send(ByteString content) {
        charge(content.size());
        writeStream(() -> writeContent(content));
    }

    /**
     * Sends content that is too large to render at once. The event loop takes the pieces as the client reads them.
     *
     * @param heldBytes the memory behind the iterator, which is charged and metered in place of the pieces
     */
    public void send(Iterator<ByteString> pieces, int heldBytes) {
        charge(heldBytes);
        writeStream(() -> {
            if (hasContent()) {
                connection.write(Iterators.transform(
                        pieces, piece -> new HttpConnection.Write(content(piece), this::restartWriteTimeout)));
                write(content(ByteString.EMPTY), () -> onWritten(heldBytes));
            }
        });
    }

    public void endStream() {
        writeStream(this::writeEnd);
    }

    /** Closes the connection, so that the client sees a started response as incomplete. */
    public void disconnect() {
        connection.execute(connection::close);
    }

    private void writeStream(Runnable write) {
        connection.execute(() -> {
            if (streaming) { // false if another response was sent before the stream started
                write.run();
                connection.flush();
            }
        });
    }

    /** Whether everything sent has been written to the socket. */
    public boolean isDrained() {
        return unsentBytes.get() == 0;
    }

    private void charge(int bytes) {
        unsentBytes.addAndGet(bytes);
        memory().charge(bytes);
    }

    private CallMemory memory() {
        return responseReserved ? CallMemory.UNCOUNTED : Objects.requireNonNullElse(account, CallMemory.UNCOUNTED);
    }

    void onResponseReserved() {
        responseReserved = true;
    }

    @SuppressWarnings("JavaUtilDate") // Netty formats a Date as an HTTP date
    private HttpResponse head(int status, String contentType) {
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        head.headers()
                .set("Date", new Date(connection.clock.wallMs()))
                .set("Content-Type", contentType)
                .set("Cache-Control", "no-store")
                .set("X-Content-Type-Options", "nosniff");
        return head;
    }

    private void writeHead(HttpResponse head) {
        connection.decoder.pause();
        if (body != null) {
            body.abort();
        }
        // A client that the API refused must not keep one of the connections reserved for status pages.
        keepAlive &= requestRead && (account != null || fixedDeadline);
        head.headers().set("Connection", keepAlive ? "keep-alive" : "close");
        write(head, () -> {});
    }

    private boolean hasContent() {
        return !ended && !method().equals("HEAD");
    }

    private void writeContent(ByteString content) {
        int size = hasContent() ? content.size() : 0;
        for (int start = 0; start < size; start += WRITE_BYTES_MAX) {
            int end = Math.min(size, start + WRITE_BYTES_MAX);
            write(content(content.substring(start, end)), end == size ? () -> onWritten(size) : () -> {});
        }
    }

    private static HttpContent content(ByteString bytes) {
        return new DefaultHttpContent(
                Unpooled.wrappedBuffer(bytes.asReadOnlyByteBufferList().toArray(ByteBuffer[]::new)));
    }

    private void onWritten(int bytes) {
        memory().release(bytes);
        long delayNanos = meter.applyAsLong(bytes);
        if (delayNanos == 0 || ended) {
            onSent(bytes);
        } else {
            var unused = connection
                    .channel
                    .eventLoop()
                    .schedule(() -> connection.execute(() -> onSent(bytes)), delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void onSent(int bytes) {
        if (unsentBytes.addAndGet(-bytes) == 0) {
            onDrained.run();
        }
    }

    private void writeEnd() {
        if (!ended) {
            ended = true;
            write(LastHttpContent.EMPTY_LAST_CONTENT, () -> connection.onResponseWritten(keepAlive, requestRead));
            connection.flush();
        }
    }

    private void write(HttpObject part, Runnable onWritten) {
        if (pendingWrites++ == 0) {
            restartWriteTimeout();
        }
        connection.write(part, () -> {
            pendingWrites--;
            restartWriteTimeout();
            onWritten.run();
        });
    }

    private void restartWriteTimeout() {
        if (fixedDeadline) {
            return;
        }
        awaitClient(pendingWrites > 0);
        if (pendingWrites > 0) {
            connection.setTimeout(connection.limits.idleMs(), connection::close);
        } else {
            connection.clearTimeout();
        }
    }

    /** Restarts the budget's stall timer if the exchange is waiting for the client, and stops it otherwise. */
    void awaitClient(boolean waiting) {
        if (account != null) {
            account.resetStallTimer(waiting);
        }
    }

    /**
     * Limits the total time of the response instead of the time without progress. Event loop only.
     *
     * @param respondWithError called with the limit in milliseconds if no response has begun by then
     */
    void setPageDeadline(LongConsumer respondWithError) {
        fixedDeadline = true;
        connection.setTimeout(connection.limits.pageMs(), () -> {
            if (responded.get()) {
                connection.close();
            } else {
                connection.setTimeout(connection.limits.headersMs(), connection::close);
                respondWithError.accept(connection.limits.pageMs());
            }
        });
    }

    /** Runs the action once the response is written or the connection has closed; immediately if that has happened. */
    public void onFinished(Runnable action) {
        var unused = finished.thenRun(action);
    }

    void awaitFinished() {
        finished.join();
    }

    void finish() {
        if (body != null) {
            body.abort();
        }
        if (account != null) {
            account.close();
        }
        finished.complete(true);
    }
}
