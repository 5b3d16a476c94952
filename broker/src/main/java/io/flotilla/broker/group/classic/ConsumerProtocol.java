package io.flotilla.broker.group.classic;

import com.google.protobuf.ByteString;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/** Reads the leading fields of a Kafka consumer's subscription and assignment, which all versions share. */
public final class ConsumerProtocol {
    /** The protocol type of consumers and of Kafka Streams. */
    public static final String TYPE = "consumer";

    private ConsumerProtocol() {}

    /** The subscribed topics; empty if the bytes are no subscription. */
    public static Optional<SortedSet<String>> topics(ByteString subscription) {
        return read(subscription, bytes -> {
            SortedSet<String> topics = new TreeSet<>();
            for (int left = bytes.getInt(); left > 0; left--) {
                topics.add(string(bytes));
            }
            return topics;
        });
    }

    /** The assigned partitions by topic; empty if the bytes are no assignment. */
    public static Optional<SortedMap<String, List<Integer>>> partitions(ByteString assignment) {
        return read(assignment, bytes -> {
            SortedMap<String, List<Integer>> topics = new TreeMap<>();
            for (int left = bytes.getInt(); left > 0; left--) {
                List<Integer> partitions = topics.computeIfAbsent(string(bytes), topic -> new ArrayList<>());
                for (int count = bytes.getInt(); count > 0; count--) {
                    partitions.add(bytes.getInt());
                }
            }
            return topics;
        });
    }

    private static <T> Optional<T> read(ByteString encoded, Function<ByteBuffer, T> afterVersion) {
        ByteBuffer bytes = encoded.asReadOnlyByteBuffer();
        try {
            bytes.getShort();
            return Optional.of(afterVersion.apply(bytes));
        } catch (BufferUnderflowException truncated) {
            return Optional.empty();
        }
    }

    private static String string(ByteBuffer bytes) {
        byte[] text = new byte[Short.toUnsignedInt(bytes.getShort())];
        bytes.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }
}
