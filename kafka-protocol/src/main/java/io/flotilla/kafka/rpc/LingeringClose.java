package io.flotilla.kafka.rpc;

import io.flotilla.model.time.Clock;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes a socket without losing its last responses (RFC 9112, section 9.6). A closed socket resets the connection when
 * more requests arrive, and the client then discards the responses that it has not read. So this shuts down the output
 * first, and reads until the client closes. Confined to the event loop; the caller discards what is read.
 */
final class LingeringClose {
    /** How long a client may take to read a response that has been written. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a client that does not read may keep responses from being written. */
    private static final long FLUSH_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final Channel channel;
    private final Clock clock;
    private long lingerUntilNanos;

    LingeringClose(Channel channel, Clock clock) {
        this.channel = channel;
        this.clock = clock;
        this.lingerUntilNanos = clock.nanos();
    }

    void onWritten() {
        lingerUntilNanos = clock.nanos() + LINGER_NANOS;
    }

    /** Call it after the last write. An idle connection closes at once. */
    void start() {
        if (!channel.isActive()) {
            var unused = channel.close();
            return;
        }
        channel.config().setAutoRead(true);
        closeAfter(FLUSH_NANOS_MAX);
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(flushed -> linger());
    }

    private void linger() {
        long remainingNanos = lingerUntilNanos - clock.nanos();
        if (remainingNanos <= 0 || !channel.isActive() || !(channel instanceof DuplexChannel socket)) {
            var unused = channel.close();
            return;
        }
        closeAfter(remainingNanos);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        (tls == null ? channel.newSucceededFuture() : tls.closeOutbound()).addListener(sent -> {
            var unused = socket.shutdownOutput();
        });
    }

    private void closeAfter(long nanos) {
        Runnable close = () -> {
            var unused = channel.close();
        };
        Future<?> timer = channel.eventLoop().schedule(close, nanos, TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
    }
}
