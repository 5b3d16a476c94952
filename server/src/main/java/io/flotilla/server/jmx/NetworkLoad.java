package io.flotilla.server.jmx;

import io.flotilla.broker.loop.BusyTime;
import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Measures the event loops of the client listeners, which are Kafka's network processors. Thread-safe. */
public final class NetworkLoad {
    private final boolean enabled = JmxReporter.isEnabled();

    /** One for each loop that may be opened. Until then, it is idle. */
    private final List<Processor> processors;

    private final Map<Executor, Processor> byLoop = new ConcurrentHashMap<>();

    /** @param connections by listener name */
    private record Processor(BusyTime busy, Map<String, Integer> connections) {}

    public NetworkLoad(Clock clock, int loopsMax) {
        this.processors = Stream.generate(() -> new Processor(new BusyTime(clock), new ConcurrentHashMap<>()))
                .limit(enabled ? loopsMax : 0)
                .toList();
    }

    /** Returns the factory for the loops to measure, for one thread at a time. Without JMX, nothing is measured. */
    public IoHandlerFactory measure(IoHandlerFactory handlers) {
        if (!enabled) {
            return handlers;
        }
        return loop -> {
            IoHandler handler = handlers.newHandler(loop);
            Processor processor = processors.get(byLoop.size());
            byLoop.put(loop, processor);
            return new TimedHandler(handler, processor.busy());
        };
    }

    /** Counts a connection until it closes. Call once it has been assigned to its loop. */
    public void count(String listener, Channel connection) {
        Processor processor = enabled && connection.isOpen() ? byLoop.get(connection.eventLoop()) : null;
        if (processor != null) {
            processor.connections().merge(listener, 1, Integer::sum);
            var unused = connection
                    .closeFuture()
                    .addListener(closed -> processor.connections().merge(listener, -1, Integer::sum));
        }
    }

    void register(BeanRegistry beans, List<String> listeners) {
        beans.add(
                "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent",
                IdleBean.asGauge(processors.stream().map(Processor::busy).toList()));
        for (int i = 0; i < processors.size(); i++) {
            Map<String, Integer> connections = processors.get(i).connections();
            for (String listener : listeners) {
                beans.add(
                        "kafka.server:type=socket-server-metrics,listener=" + listener + ",networkProcessor=" + i,
                        () -> Map.of("connection-count", (double) connections.getOrDefault(listener, 0)));
            }
        }
    }

    /** A loop is idle while its handler runs, except for the time that the handler reports as active. */
    private record TimedHandler(IoHandler handler, BusyTime busy) implements IoHandler {
        @Override
        public int run(IoHandlerContext context) {
            busy.stop();
            try {
                return handler.run(new TimedContext(context, busy));
            } finally {
                busy.start();
            }
        }

        @Override
        public void initialize() {
            handler.initialize();
        }

        @Override
        public void prepareToDestroy() {
            handler.prepareToDestroy();
        }

        @Override
        public void destroy() {
            handler.destroy();
        }

        @Override
        public IoRegistration register(IoHandle handle) throws Exception {
            return handler.register(handle);
        }

        @Override
        public void wakeup() {
            handler.wakeup();
        }

        @Override
        public boolean isCompatible(Class<? extends IoHandle> type) {
            return handler.isCompatible(type);
        }
    }

    private record TimedContext(IoHandlerContext context, BusyTime busy) implements IoHandlerContext {
        @Override
        public boolean canBlock() {
            return context.canBlock();
        }

        @Override
        public long delayNanos(long nowNanos) {
            return context.delayNanos(nowNanos);
        }

        @Override
        public long deadlineNanos() {
            return context.deadlineNanos();
        }

        @Override
        public boolean shouldReportActiveIoTime() {
            return true;
        }

        @Override
        public void reportActiveIoTime(long nanos) {
            busy.add(nanos);
        }
    }
}
