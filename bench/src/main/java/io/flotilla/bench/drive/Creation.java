package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Creates topics and waits for them, on a cluster that may still be starting. */
final class Creation {
    private static final long PAUSE_NANOS = 50_000_000;
    private static final long POLL_NANOS = 100_000_000;
    private static final long TIMEOUT_NANOS = 120_000_000_000L;

    private Creation() {}

    /** Retries until the topic exists, for up to two minutes. */
    static void create(LoadAdmin admin, LoadAdmin.Topic topic) {
        Clock clock = new SystemClock();
        long beganNanos = clock.nanos();
        while (true) {
            try {
                admin.createTopics(List.of(topic));
                return;
            } catch (RuntimeException e) {
                if (exists(admin, topic)) {
                    return; // created by an attempt that timed out
                }
                if (clock.nanos() - beganNanos > TIMEOUT_NANOS) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    /** Waits until this many brokers can lead a partition, for up to two minutes. */
    static void awaitBrokers(LoadAdmin admin, int brokers) {
        retry(() -> {
            int active = admin.activeBrokers();
            if (active < brokers) {
                throw new IllegalStateException("only " + active + " of " + brokers + " brokers are active");
            }
            return active;
        });
    }

    /** Retries a query for up to two minutes, because a starting cluster may fail it or respond too slowly. */
    static <T> T retry(Supplier<T> query) {
        Clock clock = new SystemClock();
        long beganNanos = clock.nanos();
        while (true) {
            try {
                return query.get();
            } catch (RuntimeException e) {
                if (clock.nanos() - beganNanos > TIMEOUT_NANOS) {
                    throw e;
                }
                System.err.println("retrying after " + e);
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    /** Waits until the leader of every partition returns its end offset, for up to two minutes per 100 partitions. */
    static void awaitServed(LoadAdmin admin, String topic, int partitions) {
        Clock clock = new SystemClock();
        long beganNanos = clock.nanos();
        while (!served(admin, topic, partitions)) {
            if (clock.nanos() - beganNanos > TIMEOUT_NANOS * Math.max(1, partitions / 100)) {
                throw new IllegalStateException("timed out waiting for the end offsets of " + topic);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private static boolean served(LoadAdmin admin, String topic, int partitions) {
        try {
            return admin.endOffsets(topic, partitions).size() == partitions;
        } catch (RuntimeException notYet) {
            return false;
        }
    }

    private static boolean exists(LoadAdmin admin, LoadAdmin.Topic topic) {
        try {
            return admin.leaders(topic.name()).size() == topic.partitions();
        } catch (RuntimeException e) {
            return false;
        }
    }
}
