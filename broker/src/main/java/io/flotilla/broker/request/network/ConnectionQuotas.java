package io.flotilla.broker.request.network;

import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits connections as Kafka does: beyond {@code max.connections} they wait until one closes, and beyond
 * {@code max.connections.per.ip} they are closed. Beyond {@code connection_creation_rate} they wait for up to a second,
 * and are closed unless the rate then admits them. A few of each are accepted as {@link Excess}, so that gRPC clients
 * learn the reason. A handler of all client listeners' server sockets, confined to their one event loop; any thread may
 * read the counts.
 */
@ChannelHandler.Sharable
public final class ConnectionQuotas extends ChannelInboundHandlerAdapter {
    private static final AttributeKey<Excess> EXCESS = AttributeKey.valueOf(ConnectionQuotas.class, "excess");
    private static final long EXCESS_SECONDS_MAX = 10;

    private volatile Limits limits;
    private final int excessMax;
    private final ClientQuotas quotas;
    private final ThrottledWarning warning;
    private final Map<InetAddress, Integer> openByIp = new HashMap<>();
    private final List<Channel> listeners = new ArrayList<>();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong rejected = new AtomicLong();

    /** The excess connections beyond max.connections, oldest first. */
    private final Set<Channel> waiting = new LinkedHashSet<>();

    /** The connections that were accepted before the dynamic limits were known; null afterwards. */
    private @Nullable Map<Channel, InetAddress> provisional = new HashMap<>();

    /** The excess connections beyond max.connections.per.ip or connection_creation_rate. */
    private int rejecting;

    /** The connections that connection_creation_rate holds back; at most excessMax. They have no event loop yet. */
    private int delayed;

    /**
     * Why a connection must not be served.
     *
     * @param waits whether it is admitted when another closes
     */
    public record Excess(ErrorCode code, String reason, boolean waits) {}

    /** The values of {@code max.connections}, {@code .per.ip} and {@code .per.ip.overrides}. */
    public record Limits(int max, int maxPerIp, Map<InetAddress, Integer> overrides) {
        int maxFrom(InetAddress ip) {
            return overrides.getOrDefault(ip, maxPerIp);
        }
    }

    /** @param excessMax how many connections to accept beyond each limit */
    public ConnectionQuotas(Limits limits, int excessMax, ClientQuotas quotas, Clock clock) {
        this.quotas = quotas;
        this.excessMax = excessMax;
        this.limits = limits;
        this.warning = new ThrottledWarning(ConnectionQuotas.class, clock);
    }

    /**
     * As in Kafka, lower limits close no connection. The first call is the exception, or clients that reconnect to a
     * starting broker would escape the limits.
     */
    public void configure(Limits updated) {
        limits = updated;
        Map<Channel, InetAddress> unchecked = provisional == null ? Map.of() : provisional;
        provisional = null;
        Map<InetAddress, Integer> counts = new HashMap<>();
        int kept = 0;
        for (var entry : unchecked.entrySet()) {
            if (!waiting.contains(entry.getKey())
                    && (counts.merge(entry.getValue(), 1, Integer::sum) > updated.maxFrom(entry.getValue())
                            || ++kept > max())) {
                var unused = entry.getKey().close();
            }
        }
        admitWaiting();
    }

    /** Null once the connection is admitted. Any thread. */
    public static @Nullable Excess excess(Channel connection) {
        return connection.hasAttr(EXCESS) ? connection.attr(EXCESS).get() : null;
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
        ClientQuotas.Admission admission =
                quotas.admitConnection(ip, delayed < excessMax ? ClientQuotas.PAUSE_NANOS_MAX : 0);
        if (admission.delayNanos() > 0) {
            delay(listener, connection, ip, admission);
        } else if (admission.refusal().isPresent()) {
            warnOfRate(admission.refusal().get());
            connection.unsafe().closeForcibly();
        } else {
            admit(listener, connection, ip);
        }
    }

    /** Nothing is read meanwhile, so a client that reconnects at once causes few TLS handshakes. */
    private void delay(
            ChannelHandlerContext listener, Channel connection, InetAddress ip, ClientQuotas.Admission admission) {
        delayed++;
        Runnable resume = () -> {
            delayed--;
            if (!listener.channel().isOpen()) {
                connection.unsafe().closeForcibly();
            } else if (admission.refusal().isPresent()) {
                FlotillaError refusal = admission.refusal().get();
                warnOfRate(refusal);
                reject(listener, connection, new Excess(refusal.code(), refusal.message(), false));
            } else {
                admit(listener, connection, ip);
            }
        };
        listener.executor()
                .schedule(resume, admission.delayNanos(), TimeUnit.NANOSECONDS)
                .addListener(timer -> {
                    if (timer.isCancelled()) { // the event loop has stopped
                        connection.unsafe().closeForcibly();
                    }
                });
    }

    private void warnOfRate(FlotillaError refusal) {
        warning.warn("Rejected a connection: " + refusal.message());
    }

    private void admit(ChannelHandlerContext listener, Channel connection, InetAddress ip) {
        if (openByIp.getOrDefault(ip, 0) >= limits.maxFrom(ip)) {
            reject(listener, connection, ip);
            return;
        }
        openByIp.merge(ip, 1, Integer::sum);
        if (provisional != null) {
            provisional.put(connection, ip);
        }
        int max = max();
        if (open.get() >= max) {
            waiting.add(connection);
            markExcess(
                    listener,
                    connection,
                    new Excess(
                            ErrorCode.OVERLOADED,
                            "this broker has reached max.connections=" + max
                                    + "; close unused clients or raise the limit",
                            true));
        } else if (open.incrementAndGet() == max) {
            warning.warn("This broker has reached max.connections=" + max
                    + " and accepts no more until one closes; close unused clients or raise the limit");
        }
        updateAccepting();
        accept(listener, connection, () -> onClosed(connection, ip));
    }

    private void reject(ChannelHandlerContext listener, Channel connection, InetAddress ip) {
        rejected.incrementAndGet();
        String reason =
                " has reached max.connections.per.ip" + (limits.overrides().containsKey(ip) ? ".overrides=" : "=")
                        + limits.maxFrom(ip) + "; close unused clients or raise the limit";
        warning.warn("Rejected a connection from " + ip.getHostAddress() + ": it" + reason);
        reject(listener, connection, new Excess(ErrorCode.OVERLOADED, ip.getHostAddress() + reason, false));
    }

    private void reject(ChannelHandlerContext listener, Channel connection, Excess excess) {
        if (rejecting >= excessMax) {
            connection.unsafe().closeForcibly(); // it has no event loop yet
            return;
        }
        rejecting++;
        markExcess(listener, connection, excess);
        accept(listener, connection, () -> rejecting--);
    }

    private static void markExcess(ChannelHandlerContext listener, Channel connection, Excess excess) {
        connection.attr(EXCESS).set(excess);
        Runnable expire = () -> {
            if (excess(connection) != null) {
                var unused = connection.close();
            }
        };
        Future<?> timer = listener.executor().schedule(expire, EXCESS_SECONDS_MAX, TimeUnit.SECONDS);
        connection.closeFuture().addListener(closed -> timer.cancel(false));
    }

    private static void accept(ChannelHandlerContext listener, Channel connection, Runnable onClosed) {
        connection.closeFuture().addListener(closed -> {
            if (listener.channel().isOpen()) {
                listener.executor().execute(onClosed);
            }
        });
        listener.fireChannelRead(connection);
    }

    private void onClosed(Channel connection, InetAddress ip) {
        openByIp.computeIfPresent(ip, (address, count) -> count == 1 ? null : count - 1);
        if (provisional != null) {
            provisional.remove(connection);
        }
        if (!waiting.remove(connection)) {
            open.decrementAndGet();
        }
        admitWaiting();
    }

    private void admitWaiting() {
        while (!waiting.isEmpty() && open.get() < max()) {
            open.incrementAndGet();
            Channel oldest = waiting.iterator().next();
            waiting.remove(oldest);
            oldest.attr(EXCESS).set(null);
        }
        updateAccepting();
    }

    private void updateAccepting() {
        boolean accepting = open.get() < max() || waiting.size() < excessMax;
        listeners.stream()
                .filter(Channel::isOpen)
                .forEach(listener -> listener.config().setAutoRead(accepting));
    }

    public int open() {
        return open.get();
    }

    public int max() {
        return limits.max();
    }

    public long rejected() {
        return rejected.get();
    }
}
