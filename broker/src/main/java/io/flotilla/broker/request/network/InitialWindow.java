package io.flotilla.broker.request.network;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The flow-control window of one connection's new streams. A unary request that exceeds it waits for a round trip, so
 * the window is raised while the client sends such requests and the budget has read-ahead for all its streams. Confined
 * to the event loop.
 */
final class InitialWindow {
    static final int RAISED_BYTES = 128 << 10;

    /** The window is raised at most once per period, and lowered after a period in which no request needed it. */
    private static final long PERIOD_SECONDS = 5;

    private final Http2ConnectionHandler http2;
    private final ChannelHandlerContext context;
    private final MemoryBudget.ReadAhead readAhead;

    /** The streams for which the read-ahead suffices; 0 unless the window is raised. */
    private int streamsMax;

    /** Includes the connection's first SETTINGS frame. */
    private int unacknowledged = 1;

    private boolean needed;
    private @Nullable Future<?> periodEnd;

    InitialWindow(Http2ConnectionHandler http2, ChannelHandlerContext context, MemoryBudget budget) {
        this.http2 = http2;
        this.context = context;
        this.readAhead = budget.newReadAhead();
    }

    /** @param bytes includes the message's prefix */
    void onUnaryRequest(long bytes) throws Http2Exception {
        if (bytes <= RequestReader.INITIAL_WINDOW_BYTES || bytes > RAISED_BYTES) {
            return;
        }
        needed = true;
        if (periodEnd == null && unacknowledged == 0 && tryReserve()) {
            http2.decoder().flowController().initialWindowSize(RAISED_BYTES); // a client may use it before its ack
            send(RAISED_BYTES);
            startPeriod();
        }
    }

    void onStreamOpened() {
        if (streamsMax > 0 && http2.connection().numActiveStreams() > streamsMax / 2 && !tryReserve()) {
            send(RequestReader.INITIAL_WINDOW_BYTES);
        }
    }

    void onSettingsAcknowledged() {
        if (--unacknowledged == 0 && streamsMax == 0) {
            readAhead.resize(0, 0);
        }
    }

    /** Reserves for twice the open streams, because the client opens more before it learns of a lower window. */
    private boolean tryReserve() {
        int heldBytes = streamsMax * RAISED_BYTES;
        streamsMax = 2 * http2.connection().numActiveStreams();
        long wanted = (long) streamsMax * RAISED_BYTES;
        if (readAhead.resize(wanted, heldBytes) < wanted) {
            readAhead.resize(0, heldBytes); // until the client acknowledges the lower window
            streamsMax = 0;
        }
        return streamsMax > 0;
    }

    private void startPeriod() {
        needed = false;
        periodEnd = context.executor().schedule(this::endPeriod, PERIOD_SECONDS, TimeUnit.SECONDS);
    }

    private void endPeriod() {
        periodEnd = null;
        if (streamsMax > 0 && needed) {
            startPeriod();
        } else if (streamsMax > 0) {
            streamsMax = 0;
            send(RequestReader.INITIAL_WINDOW_BYTES);
        }
    }

    private void send(int windowBytes) {
        unacknowledged++;
        var settings = new Http2Settings().initialWindowSize(windowBytes);
        var unused = http2.encoder().writeSettings(context, settings, context.newPromise());
        context.flush();
    }

    void close() {
        streamsMax = 0;
        readAhead.resize(0, 0);
        if (periodEnd != null) {
            periodEnd.cancel(false);
        }
    }
}
