package io.flotilla.server.network;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loops of a listener's connections. Netty's own group opens the descriptors of all loops at once; this one
 * adds a loop only when every other has a connection. Loops stay until shutdown. Only {@link #register(Channel)} and
 * {@link #shutdownGracefully} involve any but the first. Thread-safe.
 */
final class OnDemandEventLoops extends MultiThreadIoEventLoopGroup {
    private static final Logger LOG = LoggerFactory.getLogger(OnDemandEventLoops.class);

    private final ThreadFactory threads;
    private final IoHandlerFactory handlers;
    private final int loopsMax;

    /** The least recently assigned comes first. */
    private final List<Loop> loops = new ArrayList<>();

    private record Loop(EventLoopGroup executor, AtomicInteger connections) {}

    OnDemandEventLoops(String name, int loopsMax, IoHandlerFactory handlers) {
        this(new DefaultThreadFactory(name, true), loopsMax, handlers);
    }

    private OnDemandEventLoops(ThreadFactory threads, int loopsMax, IoHandlerFactory handlers) {
        super(1, threads, handlers);
        this.threads = threads;
        this.handlers = handlers;
        this.loopsMax = loopsMax;
        loops.add(new Loop(super.next(), new AtomicInteger()));
    }

    @Override
    public ChannelFuture register(Channel channel) {
        Loop loop = assign();
        ChannelFuture registered = loop.executor().register(channel);
        var unused =
                channel.closeFuture().addListener(closed -> loop.connections().decrementAndGet());
        return registered;
    }

    /** An idle loop, else a new one, else each in turn. */
    private synchronized Loop assign() {
        Loop chosen = loops.stream()
                .filter(loop -> loop.connections().get() == 0)
                .findFirst()
                .orElseGet(this::addOrReuse);
        loops.remove(chosen);
        loops.add(chosen);
        chosen.connections().incrementAndGet();
        return chosen;
    }

    private Loop addOrReuse() {
        if (loops.size() < loopsMax && !isShuttingDown()) {
            try {
                return new Loop(new MultiThreadIoEventLoopGroup(1, threads, handlers), new AtomicInteger());
            } catch (IllegalStateException e) {
                LOG.debug("Cannot open another event loop; the connection shares one", e);
            }
        }
        return loops.getFirst();
    }

    @Override
    public synchronized Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        for (Loop loop : loops) {
            var unused = loop.executor().shutdownGracefully(quietPeriod, timeout, unit);
        }
        return terminationFuture();
    }
}
