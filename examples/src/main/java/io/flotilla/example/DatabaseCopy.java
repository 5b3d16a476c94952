package io.flotilla.example;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Copies a topic into a database exactly once, despite crashes. It assigns the partitions manually, seeks to the
 * offsets stored in the database, and commits no offsets to the cluster. Used on the consumer's thread; closes neither
 * the consumer nor the database.
 */
final class DatabaseCopy {
    private static final Duration POLL = Duration.ofSeconds(1);

    private final Consumer consumer;
    private final Ledger ledger;
    private final Map<TopicPartition, Position> positions;

    /**
     * Resumes from the stored positions. A partition without one starts at its log start offset.
     *
     * @param consumer must have {@code auto.offset.reset=none}, so that a lost position fails instead of skipping
     *     records
     */
    DatabaseCopy(Consumer consumer, Ledger ledger, TopicDescription topic) throws SQLException {
        this.consumer = consumer;
        this.ledger = ledger;
        String id = topic.id().toString();
        Set<TopicPartition> unknown = new TreeSet<>();
        topic.partitions().forEach(known -> unknown.add(new TopicPartition(topic.name(), known.partition())));
        unknown.removeAll(ledger.positions(topic.name(), id).keySet());
        ledger.begin(id, consumer.beginningOffsets(unknown));
        this.positions = ledger.positions(topic.name(), id);
        consumer.assign(positions.keySet());
        positions.forEach((partition, position) -> consumer.seek(partition, position.toSeek()));
    }

    /** Copies the records of one poll and returns their count, which is 0 if none arrives for a second. */
    int step() throws SQLException {
        List<ConsumerRecord> records = consumer.poll(POLL);
        Map<TopicPartition, Move> moves = new TreeMap<>();
        for (ConsumerRecord record : records) {
            TopicPartition partition = record.topicPartition();
            Position from = Objects.requireNonNull(positions.get(partition));
            moves.put(partition, new Move(from, new Position(record.offset() + 1, record.leaderEpoch())));
        }
        ledger.enter(records, moves);
        moves.forEach((partition, move) -> positions.put(partition, move.to()));
        return records.size();
    }

    /** Whether the database has all records below these offsets. */
    boolean hasReached(Map<TopicPartition, Long> ends) {
        return positions.entrySet().stream()
                .allMatch(known -> known.getValue().nextOffset() >= ends.getOrDefault(known.getKey(), 0L));
    }

    Map<TopicPartition, Position> positions() {
        return Map.copyOf(positions);
    }
}
