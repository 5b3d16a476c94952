package io.flotilla.conformance;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;

/** Builds the requests of one fetch session, follows its id and epoch, and describes its responses. */
final class SessionClient implements AutoCloseable {
    static final int NAMES_VERSION = 12;
    static final int IDS_VERSION = 17;

    int id;
    int epoch;
    int version;

    /** The request being built. {@link #send} sends it and starts a new one. */
    FetchRequestData request = new FetchRequestData();

    private final String address;
    private final Map<String, Uuid> topicIds = new ConcurrentHashMap<>();
    private KafkaSocket socket;

    SessionClient(String address, int version) throws IOException {
        this.address = address;
        this.version = version;
        this.socket = new KafkaSocket(address);
    }

    /** Appends one record with acks=all. */
    static Errors produce(String address, String topic, int partition) {
        ProduceRequestData produce = KafkaRequests.produce(
                topic, -1, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[100])));
        produce.topicData().iterator().next().partitionData().get(0).setIndex(partition);
        try (var producer = new KafkaSocket(address)) {
            var topics = producer.call(produce, 11, ProduceResponseData.class).responses();
            return Errors.forCode(
                    topics.iterator().next().partitionResponses().get(0).errorCode());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Maps a topic name to this id. By default a name keeps the id that it had on first use. */
    SessionClient alias(String topic, Uuid topicId) {
        topicIds.put(topic, topicId);
        return this;
    }

    Uuid topicId(String topic) {
        return topicIds.computeIfAbsent(topic, name -> {
            try (var metadata = new KafkaSocket(address)) {
                var wanted = KafkaRequests.metadata(name).setAllowAutoTopicCreation(false);
                return metadata.call(wanted, 12, MetadataResponseData.class)
                        .topics()
                        .find(name)
                        .topicId();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    SessionClient add(String topic, int partition, long offset) {
        var wanted = new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
        request.topics()
                .add(new FetchTopic().setTopic(topic).setTopicId(topicId(topic)).setPartitions(List.of(wanted)));
        return this;
    }

    SessionClient forget(String topic, Integer... partitions) {
        request.forgottenTopicsData()
                .add(new ForgottenTopic()
                        .setTopic(topic)
                        .setTopicId(topicId(topic))
                        .setPartitions(List.of(partitions)));
        return this;
    }

    SessionClient maxBytes(int bytes) {
        request.setMaxBytes(bytes);
        return this;
    }

    /** Sets a max wait above the socket timeout, so that the test fails unless the broker responds early. */
    SessionClient longPoll(int minBytes) {
        request.setMinBytes(minBytes).setMaxWaitMs(600_000);
        return this;
    }

    SessionClient at(int sessionId, int sessionEpoch) {
        id = sessionId;
        epoch = sessionEpoch;
        return this;
    }

    SessionClient reconnect() throws IOException {
        socket.close();
        socket = new KafkaSocket(address);
        return this;
    }

    String fetch() {
        send();
        return receive();
    }

    void send() {
        try {
            socket.send(request.setSessionId(id).setSessionEpoch(epoch), version);
            request = new FetchRequestData();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Describes the next response: the session's error or state, then each partition's error or offsets. */
    String receive() {
        FetchResponseData response;
        try {
            response = socket.receive(FetchResponseData.class);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String session = response.sessionId() == 0 ? "no session" : response.sessionId() == id ? "same" : "new";
        if (response.errorCode() != Errors.NONE.code()) {
            return Errors.forCode(response.errorCode()) + ", " + session;
        }
        epoch = response.sessionId() == 0 ? 0 : epoch + 1;
        id = response.sessionId();
        List<String> partitions = response.responses().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .map(partition -> name(topic.topic(), topic.topicId()) + "-" + describe(partition)))
                .toList();
        return session + (response.throttleTimeMs() > 0 ? ", throttled " : " ") + partitions;
    }

    private String name(String topic, Uuid topicId) {
        return topicIds.entrySet().stream()
                .filter(entry -> topic.isEmpty() && entry.getValue().equals(topicId))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(topic);
    }

    private static String describe(PartitionData partition) {
        if (partition.errorCode() != Errors.NONE.code()) {
            return partition.partitionIndex() + " " + Errors.forCode(partition.errorCode());
        }
        var text = new StringBuilder(
                partition.partitionIndex() + " " + partition.logStartOffset() + ".." + partition.highWatermark());
        FetchResponse.recordsOrFail(partition)
                .records()
                .forEach(record -> text.append(" @").append(record.offset()));
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
