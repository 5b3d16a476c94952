package io.flotilla.bench.drive;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Responds to "put SECONDS" with the number of writes, and to "lock SECONDS" with the median handover in nanoseconds.
 */
@Command(name = "kv", description = "Write keys or pass a lock on, as requested on standard input.")
final class KvLoadCommand implements Callable<Integer> {
    private static final int SESSIONS = 6;
    private static final byte[] VALUE = new byte[100];

    /** Long enough for the next holder to be waiting. */
    private static final long HOLD_MS = 10;

    private final Clock clock = new SystemClock();
    private final List<KvSession> sessions = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @Option(names = "--service", required = true, description = "flotilla, etcd or zookeeper")
    private String service = "";

    @Option(names = "--endpoints", required = true, split = ",", description = "one for each node")
    private List<String> endpoints = List.of();

    @Option(names = "--writers", required = true, description = "threads, each with one write in flight")
    private int writers;

    @Override
    public Integer call() throws Exception {
        for (int i = 0; i < SESSIONS; i++) {
            String endpoint = endpoints.get(i % endpoints.size());
            sessions.add(
                    switch (service) {
                        case "etcd" -> new GrpcEtcdSession(endpoint);
                        case "zookeeper" -> new ZooKeeperSession(endpoint);
                        default -> KvSession.ofFlotilla(endpoint);
                    });
        }
        System.out.println("ready");
        var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = requests.readLine(); line != null; line = requests.readLine()) {
            String[] words = line.split(" ", -1);
            long endNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(Long.parseLong(words[1]));
            System.out.println(words[0] + " " + (words[0].equals("put") ? write(endNanos) : passLock(endNanos)));
        }
        return 0;
    }

    private long write(long endNanos) throws Exception {
        var writes = new LongAdder();
        inParallel(writers, endNanos, session -> {
            session.put(ThreadLocalRandom.current().nextInt(KvSession.KEYS), VALUE);
            writes.add(clock.nanos() < endNanos ? 1 : 0);
        });
        return writes.sum();
    }

    /** A handover lasts from the start of the holder's release until the next holder's call returns. */
    private long passLock(long endNanos) throws Exception {
        var handovers = new Histogram(3);
        var releasedNanos = new AtomicLong();
        var held = new AtomicBoolean();
        inParallel(endpoints.size(), endNanos, session -> {
            AutoCloseable lock = session.lock();
            long nowNanos = clock.nanos();
            if (held.getAndSet(true)) {
                throw new IllegalStateException("two sessions hold the lock");
            } else if (releasedNanos.get() != 0) {
                handovers.recordValue(nowNanos - releasedNanos.get());
            }
            TimeUnit.MILLISECONDS.sleep(HOLD_MS);
            releasedNanos.set(clock.nanos());
            held.set(false);
            lock.close();
        });
        return handovers.getValueAtPercentile(50);
    }

    private interface Step {
        void run(KvSession session) throws Exception;
    }

    private void inParallel(int count, long endNanos, Step step) throws Exception {
        List<Callable<Boolean>> tasks = IntStream.range(0, count)
                .<Callable<Boolean>>mapToObj(i -> () -> {
                    while (clock.nanos() < endNanos) {
                        step.run(sessions.get(i % SESSIONS));
                    }
                    return true;
                })
                .toList();
        for (Future<Boolean> result : threads.invokeAll(tasks)) {
            result.get();
        }
    }
}
