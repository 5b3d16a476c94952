package io.flotilla.bench.drive;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Fills and drains one quorum queue per consumer with RabbitMQ's PerfTest, which runs in this JVM so that it stays
 * warm. Reflection keeps RabbitMQ's jars out of the build.
 */
@Command(name = "rabbitmq-queue", description = "Fill and drain quorum queues, as requested on standard input.")
final class RabbitQueueCommand implements Callable<Integer>, QueueRequests.Target {
    private static final String QUEUES = "bench-%d";
    private static final Pattern RATE = Pattern.compile("receiving rate avg: ([\\d.]+) msg/s");
    private static final int ACKS_PER_PREFETCH = 4;

    @Option(names = "--uri", required = true)
    private List<String> uris = List.of();

    @Mixin
    private QueueRequests requests = new QueueRequests();

    private int recordsPerQueue;

    @Override
    public Integer call() throws IOException, InterruptedException {
        QueueRequests.serve(this);
        return 0;
    }

    /** Several cumulative acknowledgements per prefetch keep the deliveries flowing. */
    private int recordsPerAck() {
        return Math.max(1, requests.prefetch / ACKS_PER_PREFETCH);
    }

    /** Rounds up, so that each queue's last record is followed by an acknowledgement. */
    @Override
    public void fill(int records) {
        recordsPerQueue = (records / requests.consumers / recordsPerAck() + 1) * recordsPerAck();
        perfTest(
                "--producers=" + requests.consumers,
                "--consumers=0",
                "--pmessages=" + recordsPerQueue,
                "--size=" + requests.recordBytes,
                "--confirm=1000");
        requireDepth(recordsPerQueue);
    }

    /** Each consumer stops after its queue's number of records, so a duplicate would leave a record behind. */
    @Override
    public QueueRequests.Drained drain(int leftMax) {
        String output = perfTest(
                "--producers=0",
                "--consumers=" + requests.consumers,
                "--cmessages=" + recordsPerQueue,
                "--qos=" + requests.prefetch,
                "--multi-ack-every=" + recordsPerAck());
        Matcher rate = RATE.matcher(output);
        if (!rate.find()) {
            throw new IllegalStateException("PerfTest reported no rate:\n" + output);
        }
        requireDepth(0);
        long records = (long) recordsPerQueue * requests.consumers;
        return new QueueRequests.Drained(records, records / Double.parseDouble(rate.group(1)), requests.consumers);
    }

    private String perfTest(String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "--uris=" + String.join(",", uris),
                "--quorum-queue",
                "--leader-locator=balanced",
                "--queue-pattern=" + QUEUES,
                "--queue-pattern-from=1",
                "--queue-pattern-to=" + requests.consumers));
        arguments.addAll(List.of(more));
        var output = new ByteArrayOutputStream();
        try {
            Class<?> type = Class.forName("com.rabbitmq.perf.PerfTest$PerfTestOptions");
            Object options = type.getConstructor().newInstance();
            type.getMethod("setConsoleOut", PrintStream.class)
                    .invoke(options, new PrintStream(output, true, StandardCharsets.UTF_8));
            Class<?> exiter = Class.forName("com.rabbitmq.perf.PerfTest$SystemExiter");
            InvocationHandler onExit = (proxy, method, status) -> {
                if (!status[0].equals(0)) {
                    throw new IllegalStateException("exit status " + status[0]);
                }
                return null;
            };
            type.getMethod("setSystemExiter", exiter)
                    .invoke(options, Proxy.newProxyInstance(exiter.getClassLoader(), new Class<?>[] {exiter}, onExit));
            Class.forName("com.rabbitmq.perf.PerfTest")
                    .getMethod("main", String[].class, type)
                    .invoke(null, arguments.toArray(String[]::new), options);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("RabbitMQ's PerfTest failed", e);
        }
        System.err.print(output.toString(StandardCharsets.UTF_8));
        return output.toString(StandardCharsets.UTF_8);
    }

    /**
     * A queue counts unacknowledged records again once their consumer is gone. Asking every node also shows that they
     * have formed one cluster.
     */
    private void requireDepth(long expected) {
        for (String uri : uris) {
            try (Closeable connection = connect(uri)) {
                Object channel =
                        connection.getClass().getMethod("createChannel").invoke(connection);
                for (int i = 1; i <= requests.consumers; i++) {
                    String queue = QUEUES.formatted(i);
                    Creation.retry(() -> requireCount(channel, "consumerCount", queue, 0));
                    requireCount(channel, "messageCount", queue, expected);
                }
            } catch (ReflectiveOperationException | IOException e) {
                throw new IllegalStateException("querying " + uri + " failed", e);
            }
        }
    }

    private static Closeable connect(String uri) throws ReflectiveOperationException {
        Class<?> type = Class.forName("com.rabbitmq.client.ConnectionFactory");
        Object factory = type.getConstructor().newInstance();
        type.getMethod("setUri", String.class).invoke(factory, uri);
        return (Closeable) type.getMethod("newConnection").invoke(factory);
    }

    private static long requireCount(Object channel, String method, String queue, long expected) {
        try {
            long count =
                    (Long) channel.getClass().getMethod(method, String.class).invoke(channel, queue);
            if (count != expected) {
                throw new IllegalStateException(
                        "the " + method + " of " + queue + " is " + count + ", not " + expected);
            }
            return count;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("querying queue " + queue + " failed", e);
        }
    }
}
