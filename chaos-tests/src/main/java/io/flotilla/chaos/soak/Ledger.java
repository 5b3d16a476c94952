package io.flotilla.chaos.soak;

import io.flotilla.chaos.soak.SoakChecker.Kind;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What clients were told about their writes to a topic that keeps every record. Values are unique. Thread-safe. */
final class Ledger {
    static final int PARTITIONS = 3;

    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

    private final String topic;
    private final Set<String> allowed = ConcurrentHashMap.newKeySet();
    private final Set<String> required = ConcurrentHashMap.newKeySet();

    Ledger(String topic) {
        this.topic = topic;
    }

    String topic() {
        return topic;
    }

    int acknowledged() {
        return required.size();
    }

    ProducerRecord record(String value) {
        return ProducerRecord.of(topic, value, value);
    }

    void write(Producer producer, String value) {
        commit(value, () -> producer.send(record(value)).join());
    }

    /** Runs the call that makes the value visible. If it throws, the topic may or may not have the value. */
    void commit(String value, Runnable call) {
        allowed.add(value);
        call.run();
        required.add(value);
    }

    /** Reads the whole topic and checks it. No client may be writing. */
    void verify(Map<String, String> config, Clock clock, SoakChecker checker) {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(i -> new TopicPartition(topic, i))
                .toList();
        List<String> values = new ArrayList<>();
        Map<String, String> uncommitted = new HashMap<>(config);
        uncommitted.put("isolation.level", "read_uncommitted");
        try (Consumer consumer = new Consumer(config);
                Consumer watermarks = new Consumer(uncommitted)) {
            Map<TopicPartition, Long> ends = watermarks.endOffsets(partitions);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long beganNanos = clock.nanos();
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (clock.nanos() - beganNanos > READ_TIMEOUT.toNanos()) {
                    throw new IllegalStateException(
                            "cannot read up to " + ends + " in " + READ_TIMEOUT.toSeconds() + " s");
                }
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(text(record.value())));
            }
        }
        check(values, checker);
    }

    void check(List<String> values, SoakChecker checker) {
        Set<String> seen = new HashSet<>();
        for (String value : values) {
            if (!seen.add(value)) {
                checker.report(Kind.WRONG_READ, topic + " has " + value + " twice");
            } else if (!allowed.contains(value)) {
                checker.report(Kind.WRONG_READ, topic + " has " + value + ", which was never committed");
            }
        }
        required.stream()
                .filter(value -> !seen.contains(value))
                .forEach(value -> checker.report(Kind.LOSS, topic + " lacks the acknowledged record " + value));
    }

    static String text(byte @Nullable [] value) {
        return value == null ? "" : new String(value, StandardCharsets.UTF_8);
    }
}
