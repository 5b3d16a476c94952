package io.flotilla.cli.common;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Handles records that poll returned but that a tool did not process. */
public final class UnreadRecords {
    private UnreadRecords() {}

    /** Seeks back to these records, so that later commits, including the one on close, do not skip them. */
    public static void seekBack(Consumer consumer, List<ConsumerRecord> unread) {
        Map<TopicPartition, Long> first = new TreeMap<>();
        unread.forEach(record -> first.putIfAbsent(record.topicPartition(), record.offset()));
        first.forEach(consumer::seek);
    }
}
