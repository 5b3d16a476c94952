package io.flotilla.sim.gateway;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.OffsetAndEpoch;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.rpc.StubClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * Follows one topic with Read calls, each resuming from next_offsets, and checks that none skips or repeats a record.
 */
final class StreamReader {
    private final ClientContext context;
    private final StableTopics topics;
    private final String name;
    private final StubClient client;
    private final String topic;
    private final int usualBroker;
    private final Map<Integer, Long> nextOffsets = new TreeMap<>();
    private final Map<Integer, OffsetAndEpoch> epochs = new TreeMap<>();

    /** Partitions in which the call has a position. In the others it starts at "earliest", after deleted records. */
    private final Set<Integer> positioned = new TreeSet<>();

    /**
     * For a call that stops at the end: after the records that were acknowledged before it, whichever replica serves.
     */
    private final Map<Integer, Long> requiredEnds = new TreeMap<>();

    private IntFunction<Optional<PartitionId>> intact;
    private boolean finishing;
    private long records;

    /** @param choice selects the topic and the usual broker, so that readers with the same one share its chunks */
    StreamReader(ClientContext context, StableTopics topics, int host, int choice) {
        this.usualBroker = choice;
        this.context = context;
        this.topics = topics;
        this.name = "reader" + host;
        this.client = new StubClient(context.wire(), context.bootstrap(), host, name);
        this.topic = context.names().get(choice % context.names().size()).topic();
        this.intact = topics.intactFromNow(topic);
        client.within(10_000, this::read);
    }

    private void read() {
        Random random = client.random();
        if (nextOffsets.isEmpty()) {
            intact = topics.intactFromNow(topic);
        }
        positioned.clear();
        positioned.addAll(nextOffsets.keySet());
        ReadRequest.Builder request = ReadRequest.newBuilder().setTopic(topic).putAllOffsets(nextOffsets);
        request.putAllEpochs(epochs);
        if (!finishing) {
            request.setMaxRecords(random.nextBoolean() ? 0 : 1 + random.nextInt(100))
                    .setStopAtEnd(random.nextInt(4) == 0);
        }
        requiredEnds.clear();
        if (request.getStopAtEnd() && request.getMaxRecords() == 0) {
            GatewayClients.partitionsOf(topic, context.names())
                    .forEach(partition -> intact.apply(partition)
                            .ifPresent(id -> requiredEnds.put(
                                    partition,
                                    context.checks().histories().of(id).stableAckedEnd())));
        }
        int broker = finishing || random.nextBoolean() ? random.nextInt(Integer.MAX_VALUE) : usualBroker;
        var call = client.call(broker, StreamServiceGrpc.getReadMethod(), name, this::onResponse, this::onClose);
        call.send(request.build());
        call.halfClose();
        client.within(60_000, () -> {
            if (!finishing) {
                call.cancel();
            }
        });
    }

    private void onResponse(ReadResponse response) {
        Map<Integer, Long> expected = new TreeMap<>(nextOffsets);
        for (ConsumedRecord record : response.getRecordsList()) {
            records++;
            checkAdvance(record.getPartition(), expected.getOrDefault(record.getPartition(), 0L), record.getOffset());
            expected.put(record.getPartition(), record.getOffset() + 1);
            positioned.add(record.getPartition());
            long value = record.getValue().asReadOnlyByteBuffer().getLong();
            // A response names neither the leader nor its high watermark.
            intact.apply(record.getPartition())
                    .ifPresent(id ->
                            context.checks().observer().served(id, -1, record.getOffset(), value, Long.MAX_VALUE));
        }
        nextOffsets.putAll(response.getNextOffsetsMap());
        epochs.putAll(response.getEpochsMap());
        nextOffsets.forEach((partition, next) -> checkAdvance(partition, expected.getOrDefault(partition, 0L), next));
    }

    private void checkAdvance(int partition, long from, long to) {
        intact.apply(partition).ifPresent(id -> {
            PartitionHistory history = context.checks().histories().of(id);
            long firstRequired = positioned.contains(partition) ? from : Math.max(from, history.logStart());
            if (to < from || !LongStream.range(firstRequired, to).allMatch(history::isSuperseded)) {
                throw new Violation("ReadInOrder", name + " moved from offset " + from + " to " + to + " of " + id);
            }
        });
    }

    private void onClose(Optional<FlotillaError> error) {
        if (error.isEmpty()) {
            requiredEnds.forEach((partition, end) -> {
                if (intact.apply(partition).isPresent() && nextOffsets.getOrDefault(partition, 0L) < end) {
                    throw new Violation(
                            "ReadToTheEnd",
                            name + " stopped at " + nextOffsets + ", before offset " + end + " of " + topic + "-"
                                    + partition);
                }
            });
            if (!finishing && client.random().nextBoolean()) {
                nextOffsets.clear(); // a backlog, which the broker reads from its own replica
            }
        }
        if (error.filter(cause -> cause.code().kind() == ErrorKind.OUT_OF_RANGE).isPresent()) {
            if (!nextOffsets.isEmpty()
                    && nextOffsets.entrySet().stream().allMatch(next -> isRetained(next.getKey(), next.getValue()))) {
                throw new Violation("ReadInOrder", name + " cannot resume at " + nextOffsets + ": " + error.get());
            }
            nextOffsets.clear();
        }
        client.within(2_000, this::read);
    }

    private boolean isRetained(int partition, long offset) {
        return intact.apply(partition)
                .filter(id -> offset >= context.checks().histories().of(id).logStart())
                .isPresent();
    }

    /** Stops interrupting calls, so that a stuck one is noticed. */
    void finish() {
        finishing = true;
    }

    /** Describes a partition that is not read to its end. Empty if any is unreadable, which can block the call. */
    Optional<String> unfinished(List<PartitionName> readable, ToLongFunction<PartitionName> end) {
        List<Integer> partitions = GatewayClients.partitionsOf(topic, context.names());
        if (!GatewayClients.partitionsOf(topic, readable).equals(partitions)) {
            return Optional.empty();
        }
        return partitions.stream()
                .filter(number ->
                        nextOffsets.getOrDefault(number, 0L) < end.applyAsLong(new PartitionName(topic, number)))
                .findFirst()
                .map(number -> name + " is at " + nextOffsets + ", before the end of " + topic + "-" + number);
    }

    StubClient client() {
        return client;
    }

    long records() {
        return records;
    }
}
