package io.flotilla.broker.coordinator.group.core.classic;

import com.google.protobuf.ByteString;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/** The subscription and assignment that a Kafka consumer embeds in JoinGroup and SyncGroup. */
public final class ConsumerProtocol {
    /** The protocol type of consumers and of Kafka Streams. */
    public static final String TYPE = "consumer";

    /** About the size of the largest group record that Kafka stores by default. */
    public static final int SUBSCRIPTION_BYTES_MAX = 1 << 20;

    private static final int NULL_LENGTH = -1;

    private ConsumerProtocol() {}

    /** @param owned the partitions that a cooperative member keeps during the rebalance, by topic */
    public record Subscription(
            SortedSet<String> topics, SortedMap<String, List<Integer>> owned, Optional<String> rack) {}

    /** The subscribed topics; empty if the subscription is malformed. */
    public static Optional<SortedSet<String>> topics(ByteString subscription) {
        return read(subscription, ConsumerProtocol::topics);
    }

    /** Empty if the subscription is malformed or too large. Some clients omit trailing fields of their version. */
    public static Optional<Subscription> subscription(ByteString encoded) {
        if (encoded.size() > SUBSCRIPTION_BYTES_MAX) {
            return Optional.empty();
        }
        return read(encoded, bytes -> {
            short version = bytes.getShort(0);
            SortedSet<String> topics = topics(bytes);
            skipUserData(bytes);
            SortedMap<String, List<Integer>> owned =
                    version >= 1 && bytes.hasRemaining() ? partitions(bytes) : new TreeMap<>();
            String rack = "";
            if (version >= 3 && bytes.hasRemaining()) {
                bytes.getInt(); // the generation
                rack = string(bytes);
            }
            return new Subscription(topics, owned, Optional.of(rack).filter(name -> !name.isEmpty()));
        });
    }

    /** The assigned partitions by topic; empty if the assignment is malformed. */
    public static Optional<SortedMap<String, List<Integer>>> partitions(ByteString assignment) {
        return read(assignment, ConsumerProtocol::partitions);
    }

    /** As {@link #partitions}, but absent if there is user data. Zero-length input means no partitions. */
    public static Optional<SortedMap<String, List<Integer>>> plainPartitions(ByteString assignment) {
        if (assignment.isEmpty()) {
            return Optional.of(new TreeMap<>());
        }
        return read(assignment, bytes -> Optional.of(partitions(bytes)).filter(all -> skipUserData(bytes) == 0))
                .flatMap(plain -> plain);
    }

    /** Encodes an assignment in version 0, which later versions do not extend. */
    public static ByteString assignment(Map<String, List<Integer>> partitions) {
        int size = Short.BYTES + 2 * Integer.BYTES;
        for (var topic : partitions.entrySet()) {
            size += Short.BYTES
                    + topic.getKey().length()
                    + Integer.BYTES * (1 + topic.getValue().size());
        }
        ByteBuffer bytes = ByteBuffer.allocate(size).putShort((short) 0).putInt(partitions.size());
        partitions.forEach((topic, indexes) -> {
            bytes.putShort((short) topic.length()).put(topic.getBytes(StandardCharsets.US_ASCII));
            bytes.putInt(indexes.size());
            indexes.forEach(bytes::putInt);
        });
        return ByteString.copyFrom(bytes.putInt(NULL_LENGTH).flip());
    }

    private static SortedSet<String> topics(ByteBuffer bytes) {
        SortedSet<String> topics = new TreeSet<>();
        for (int left = bytes.getInt(); left > 0; left--) {
            topics.add(string(bytes));
        }
        return topics;
    }

    private static SortedMap<String, List<Integer>> partitions(ByteBuffer bytes) {
        SortedMap<String, List<Integer>> topics = new TreeMap<>();
        for (int left = bytes.getInt(); left > 0; left--) {
            List<Integer> partitions = topics.computeIfAbsent(string(bytes), topic -> new ArrayList<>());
            for (int count = bytes.getInt(); count > 0; count--) {
                partitions.add(bytes.getInt());
            }
        }
        return topics;
    }

    /** Returns the length of the user data. */
    private static int skipUserData(ByteBuffer bytes) {
        int length = bytes.hasRemaining() ? Math.max(0, bytes.getInt()) : 0;
        if (length > bytes.remaining()) {
            throw new BufferUnderflowException();
        }
        bytes.position(bytes.position() + length);
        return length;
    }

    private static <T> Optional<T> read(ByteString encoded, Function<ByteBuffer, T> afterVersion) {
        ByteBuffer bytes = encoded.asReadOnlyByteBuffer().slice();
        try {
            bytes.getShort();
            return Optional.of(afterVersion.apply(bytes));
        } catch (BufferUnderflowException truncated) {
            return Optional.empty();
        }
    }

    /** A null string is read as an empty one. */
    private static String string(ByteBuffer bytes) {
        byte[] text = new byte[Math.max(0, bytes.getShort())];
        bytes.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }
}
