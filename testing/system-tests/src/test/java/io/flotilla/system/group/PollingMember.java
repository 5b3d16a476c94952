package io.flotilla.system.group;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRebalanceListener;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A group member that polls on its own thread and records its rebalance callbacks and offsets. Thread-safe. */
final class PollingMember implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(50);

    private final Thread thread;
    private volatile boolean stopped;
    private final List<String> trace = new ArrayList<>();
    private final Set<TopicPartition> owned = new TreeSet<>();
    /** The offsets by partition, in delivery order. */
    private final Map<TopicPartition, List<Long>> read = new TreeMap<>();

    private @Nullable RuntimeException failure;

    /** Starts polling, and thereby joins the group. */
    PollingMember(Map<?, ?> config, String topic) {
        this.thread = new Thread(() -> run(config, topic), "member");
        thread.start();
    }

    private void run(Map<?, ?> config, String topic) {
        try (Consumer consumer = new Consumer(config)) {
            consumer.subscribe(List.of(topic), new Listener());
            while (!stopped) {
                consumer.poll(POLL).forEach(this::note);
            }
        } catch (RuntimeException e) {
            synchronized (this) {
                failure = e;
            }
        }
    }

    private synchronized void note(ConsumerRecord record) {
        read.computeIfAbsent(record.topicPartition(), partition -> new ArrayList<>())
                .add(record.offset());
    }

    private final class Listener implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            synchronized (PollingMember.this) {
                trace.add("revoked " + partitions.size());
                owned.removeAll(partitions);
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            synchronized (PollingMember.this) {
                trace.add("assigned " + partitions.size());
                owned.addAll(partitions);
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            synchronized (PollingMember.this) {
                trace.add("lost " + partitions.size());
                owned.removeAll(partitions);
            }
        }
    }

    synchronized List<String> trace() {
        return List.copyOf(trace);
    }

    synchronized Set<TopicPartition> owned() {
        return new TreeSet<>(owned);
    }

    /** The offsets that poll has returned, by partition, including duplicates. */
    synchronized Map<TopicPartition, List<Long>> read() {
        Map<TopicPartition, List<Long>> copy = new TreeMap<>();
        read.forEach((partition, offsets) -> copy.put(partition, List.copyOf(offsets)));
        return copy;
    }

    synchronized @Nullable RuntimeException failure() {
        return failure;
    }

    /** Leaves the group and waits for the thread to exit. */
    @Override
    public void close() {
        stopped = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
