package io.flotilla.bench.scale;

import com.google.common.collect.Lists;
import io.flotilla.bench.cluster.Cluster;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends Kafka requests to the leaders of partitions, and retries until the deadline. Kafka's own clients would add
 * their backoffs, and their cost per partition, to each figure. Used by one thread.
 */
final class Router implements Closeable {
    /** Partitions per request that only polls for a condition. Small, so that polling adds little load. */
    static final int POLL_PARTITIONS = 500;

    private final Cluster cluster;
    private final int metadataNode;
    private final Deadline deadline;
    private final Map<Integer, Connection> connections = new HashMap<>();

    /** One partition's part of a response. {@code isDone} is evaluated only if there is no error. */
    record Reply(String topic, int partition, short errorCode, Predicate<TopicPartition> isDone) {}

    /** Builds the request for one leader's partitions, which are grouped by topic. */
    interface Encoder {
        ApiMessage request(Map<String, List<TopicPartition>> topics);
    }

    /** Splits a response by partition. */
    interface Decoder {
        Stream<Reply> replies(ApiMessage response);
    }

    /** Removes the partitions that are done, and returns a description of why others are not. */
    private interface Attempt {
        String run(Set<TopicPartition> pending) throws IOException;
    }

    Router(Cluster cluster, int metadataNode, Deadline deadline) {
        this.cluster = cluster;
        this.metadataNode = metadataNode;
        this.deadline = deadline;
    }

    /** Waits until the metadata of each partition has met the condition. */
    void awaitMetadata(List<TopicPartition> partitions, Predicate<MetadataResponsePartition> condition)
            throws IOException {
        retry(partitions, POLL_PARTITIONS, pending -> {
            String state = "unknown topic";
            for (var entry : describe(pending).entrySet()) {
                MetadataResponsePartition partition = entry.getValue();
                if (condition.test(partition)) {
                    pending.remove(entry.getKey());
                } else {
                    state = entry.getKey() + " has leader " + partition.leaderId() + " and ISR " + partition.isrNodes();
                }
            }
            return state;
        });
    }

    /** Repeats a request until every partition is done. The leaders of a chunk's partitions work concurrently. */
    void callLeaders(List<TopicPartition> partitions, int chunkSize, Encoder encoder, Decoder decoder)
            throws IOException {
        retry(partitions, chunkSize, pending -> {
            Map<Integer, List<TopicPartition>> byLeader = new TreeMap<>();
            describe(pending)
                    .forEach((partition, state) -> byLeader.computeIfAbsent(
                                    state.leaderId(), leader -> new ArrayList<>())
                            .add(partition));
            byLeader.keySet().retainAll(cluster.livePids().keySet());
            for (var led : byLeader.entrySet()) {
                connection(led.getKey())
                        .send(encoder.request(
                                led.getValue().stream().collect(Collectors.groupingBy(TopicPartition::topic))));
            }
            String state = "no leader";
            for (int leader : byLeader.keySet()) {
                Connection connection = connection(leader);
                for (Reply reply :
                        decoder.replies(connection.parse(connection.receive())).toList()) {
                    var partition = new TopicPartition(reply.topic(), reply.partition());
                    Errors error = Errors.forCode(reply.errorCode());
                    if (error == Errors.NONE && reply.isDone().test(partition)) {
                        pending.remove(partition);
                    } else if (error == Errors.NONE || error.exception() instanceof RetriableException) {
                        state = partition + (error == Errors.NONE ? " is not at the expected offset" : " got " + error);
                    } else {
                        throw new IllegalStateException(partition + " got " + error);
                    }
                }
            }
            return state;
        });
    }

    private void retry(List<TopicPartition> partitions, int chunkSize, Attempt attempt) throws IOException {
        int attempted = 0;
        for (List<TopicPartition> chunk : Lists.partition(partitions, chunkSize)) {
            Set<TopicPartition> pending = new LinkedHashSet<>(chunk);
            attempted += chunk.size();
            while (!pending.isEmpty()) {
                String state;
                try {
                    state = attempt.run(pending);
                } catch (IOException e) {
                    close();
                    state = e.toString();
                }
                if (!pending.isEmpty()) {
                    deadline.backOff(
                            (attempted - pending.size()) + " of " + partitions.size() + " confirmed; " + state);
                }
            }
        }
    }

    private Map<TopicPartition, MetadataResponsePartition> describe(Set<TopicPartition> partitions) throws IOException {
        List<MetadataRequestTopic> topics = partitions.stream()
                .map(TopicPartition::topic)
                .distinct()
                .map(name -> new MetadataRequestTopic().setName(name))
                .toList();
        Connection connection = connection(metadataNode);
        connection.send(
                new MetadataRequestData().setAllowAutoTopicCreation(false).setTopics(topics));
        var described = byPartition(connection.parse(connection.receive()));
        described.keySet().retainAll(partitions);
        return described;
    }

    /** Requests the metadata of all topics. Returns the milliseconds until the response's last byte. */
    double timeFullMetadata(List<TopicPartition> expected) throws IOException {
        Connection connection = connection(metadataNode);
        double startMs = deadline.elapsedMs();
        connection.send(new MetadataRequestData().setTopics(null));
        ByteBuffer response = connection.receive();
        double ms = deadline.elapsedMs() - startMs;
        if (!byPartition(connection.parse(response)).keySet().containsAll(expected)) {
            throw new IOException("the Metadata response lacks some of the " + expected.size() + " partitions");
        }
        return ms;
    }

    private static Map<TopicPartition, MetadataResponsePartition> byPartition(ApiMessage response) {
        Map<TopicPartition, MetadataResponsePartition> all = new LinkedHashMap<>();
        for (var topic : ((MetadataResponseData) response).topics()) {
            topic.partitions().forEach(each -> all.put(new TopicPartition(topic.name(), each.partitionIndex()), each));
        }
        return all;
    }

    private Connection connection(int node) throws IOException {
        Connection connection = connections.get(node);
        if (connection == null) {
            connection = new Connection(cluster.endpoint(node), deadline);
            connections.put(node, connection);
        }
        return connection;
    }

    /** Discards the connections, and any responses in flight. A later call reconnects. */
    @Override
    public void close() throws IOException {
        for (Connection connection : connections.values()) {
            connection.close();
        }
        connections.clear();
    }
}
