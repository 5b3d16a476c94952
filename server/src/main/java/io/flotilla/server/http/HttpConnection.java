package io.flotilla.server.http;

import com.google.common.collect.Iterators;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.time.Clock;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** One client connection, which serves its requests one at a time. Event loop only, except for {@link #execute}. */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    final SocketChannel channel;
    final RequestDecoder decoder;
    final HttpLimits limits;
    final Clock clock;
    final ClientSecurity security;
    private final Router router;
    private final ApiConnections apiConnections;

    /** Response parts wait here until the socket has room, because Netty copies each write to direct memory. */
    private final Queue<Iterator<Write>> writes = new ArrayDeque<>();

    /** Set by the first API request, which apiConnections has admitted. */
    private MemoryBudget.@Nullable Connection memory;

    /** Whether an API request has counted against connection_creation_rate. Status pages are exempt. */
    boolean countedAsNew;

    private @Nullable Exchange exchange;
    private @Nullable Future<?> timeout;

    record Write(HttpObject part, Runnable onWritten) {}

    HttpConnection(
            SocketChannel channel,
            RequestDecoder decoder,
            Router router,
            HttpLimits limits,
            ApiConnections apiConnections,
            Clock clock,
            ClientSecurity security) {
        this.security = security;
        this.channel = channel;
        this.decoder = decoder;
        this.router = router;
        this.limits = limits;
        this.apiConnections = apiConnections;
        this.clock = clock;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        setTimeout(limits.headersMs(), this::close);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (part instanceof HttpRequest request) {
            decoder.pause();
            clearTimeout();
            exchange = new Exchange(this, request);
        }
        Exchange current = Objects.requireNonNull(exchange);
        current.run(() -> {
            if (part.decoderResult().isFailure()) {
                throw malformed(part.decoderResult().cause());
            } else if (part instanceof HttpContent content) {
                current.onContent(content);
            } else {
                router.dispatch(current);
            }
        });
    }

    private static HttpException malformed(Throwable cause) {
        int status = cause instanceof TooLongHttpLineException
                ? 414
                : cause instanceof TooLongHttpHeaderException ? 431 : 400;
        return HttpException.invalid(
                status, "invalid HTTP/1.1 request: " + HttpException.quote(String.valueOf(cause.getMessage())));
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == RequestDecoder.REQUEST_STARTED) {
            apiConnections.onRequest(this);
            setTimeout(limits.headersMs(), this::close);
        } else if (event instanceof ChannelInputShutdownEvent && (exchange == null || memory != null)) {
            // End of input cancels an API request. A status page is still sent, for probes that half-close.
            close();
        }
    }

    /** Counts this connection against http.api.max.connections until it closes; throws at the limit. */
    MemoryBudget.Connection admit(MemoryBudget budget) {
        if (memory == null) {
            apiConnections.admit(this);
            memory = budget.connect(reason -> execute(() -> {
                LOG.warn("closing the HTTP connection from {} to free memory: {}", channel.remoteAddress(), reason);
                close();
            }));
        }
        return memory;
    }

    boolean usesApi() {
        return apiConnections.contains(this);
    }

    boolean hasRequest() {
        return exchange != null;
    }

    /** Queues a part of the response for the next {@link #flush}. */
    void write(HttpObject part, Runnable onWritten) {
        write(Iterators.singletonIterator(new Write(part, onWritten)));
    }

    /** Queues parts that are produced only when the socket has room for them. */
    void write(Iterator<Write> parts) {
        writes.add(parts);
    }

    void flush() {
        while (channel.isWritable() && !writes.isEmpty()) {
            if (!writes.element().hasNext()) {
                writes.remove();
                continue;
            }
            Write next = writes.element().next();
            channel.write(next.part())
                    .addListener(result -> execute(result.isSuccess() ? next.onWritten() : this::close));
        }
        channel.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (channel.isWritable()) {
            execute(this::flush);
        }
    }

    void onResponseWritten(boolean keepAlive, boolean requestRead) {
        finishExchange();
        if (channel.isInputShutdown()) {
            close();
        } else if (keepAlive) {
            setTimeout(limits.idleMs(), this::close);
            apiConnections.onIdle(this);
            decoder.nextRequest(channel);
        } else if (requestRead && !decoder.hasInput()) {
            close();
        } else {
            // Closing with unread input sends a reset, which can destroy the response (RFC 9112, 9.6).
            var unused = channel.shutdownOutput();
            setTimeout(limits.headersMs(), this::close);
            decoder.discardInput(channel);
        }
    }

    /** Sets the connection's timeout, cancelling any previous one. */
    void setTimeout(long ms, Runnable onTimeout) {
        clearTimeout();
        timeout = channel.eventLoop().schedule(onTimeout, ms, TimeUnit.MILLISECONDS);
    }

    void clearTimeout() {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }

    /** Runs a task on the event loop, later, unless the connection has closed by then. Any thread. */
    void execute(Runnable task) {
        try {
            channel.eventLoop().execute(() -> {
                if (channel.isActive()) {
                    task.run();
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the HTTP listener has closed", e);
        }
    }

    void close() {
        decoder.pause();
        var unused = channel.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.atLevel(cause instanceof IOException || cause.getCause() instanceof SSLException ? Level.DEBUG : Level.WARN)
                .setCause(cause)
                .log("the HTTP connection from {} failed", channel.remoteAddress());
        close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        clearTimeout();
        writes.clear();
        if (memory != null) {
            memory.close();
            apiConnections.remove(this);
        }
        finishExchange();
    }

    private void finishExchange() {
        if (exchange != null) {
            exchange.finish();
            exchange = null;
        }
    }
}
