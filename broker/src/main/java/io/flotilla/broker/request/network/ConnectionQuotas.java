package io.flotilla.broker.request.network;

import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits connections as Kafka does: at {@code max.connections} the listeners stop accepting until one closes, and a
 * connection beyond {@code max.connections.per.ip} is closed. A handler of all client listeners' server sockets,
 * confined to their one event loop; any thread may read the counts.
 */
@ChannelHandler.Sharable
public final class ConnectionQuotas extends ChannelInboundHandlerAdapter {
    private final int max;
    private final int maxPerIp;
    private final ThrottledWarning warning;
    private final Map<InetAddress, Integer> openByIp = new HashMap<>();
    private final List<Channel> listeners = new ArrayList<>();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong rejected = new AtomicLong();

    public ConnectionQuotas(int max, int maxPerIp, Clock clock) {
        this.max = max;
        this.maxPerIp = maxPerIp;
        this.warning = new ThrottledWarning(ConnectionQuotas.class, clock);
    }

    /** The NIO transport would accept a batch of connections before this handler sees the first. */
    @Override
    public void handlerAdded(ChannelHandlerContext listener) {
        listener.channel()
                .config()
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(1);
        listeners.add(listener.channel());
    }

    @Override
    public void channelRead(ChannelHandlerContext listener, Object accepted) {
        Channel connection = (Channel) accepted;
        InetAddress ip = ((InetSocketAddress) connection.remoteAddress()).getAddress();
        if (openByIp.getOrDefault(ip, 0) >= maxPerIp) {
            rejected.incrementAndGet();
            warning.warn(
                    "Rejected a connection from " + ip.getHostAddress() + ": it has reached max.connections.per.ip="
                            + maxPerIp + "; close unused clients or raise the limit");
            connection.unsafe().closeForcibly(); // it has no event loop yet
            return;
        }
        openByIp.merge(ip, 1, Integer::sum);
        if (open.incrementAndGet() >= max) {
            warning.warn("This broker has reached max.connections=" + max
                    + " and accepts no more until one closes; close unused clients or raise the limit");
            setAccepting(false);
        }
        connection.closeFuture().addListener(closed -> {
            if (listener.channel().isOpen()) {
                listener.executor().execute(() -> onClosed(ip));
            }
        });
        listener.fireChannelRead(connection);
    }

    private void onClosed(InetAddress ip) {
        openByIp.computeIfPresent(ip, (address, count) -> count == 1 ? null : count - 1);
        setAccepting(open.decrementAndGet() < max);
    }

    private void setAccepting(boolean accepting) {
        listeners.stream()
                .filter(Channel::isOpen)
                .forEach(listener -> listener.config().setAutoRead(accepting));
    }

    public int open() {
        return open.get();
    }

    public int max() {
        return max;
    }

    public long rejected() {
        return rejected.get();
    }
}
