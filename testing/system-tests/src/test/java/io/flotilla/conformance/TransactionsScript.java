package io.flotilla.conformance;

import static io.flotilla.system.support.TransactionalRequests.errors;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.TransactionalRequests;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Transactions at three generations of request versions. After each request, the transcript shows the id's state, the
 * partition's offsets and the group's offset, and so what the request has changed.
 *
 * <p>It records what a client sees: it retries CONCURRENT_TRANSACTIONS, waits for the markers, and drops the batches
 * that a fetch response lists as aborted. It uses no timeout between Kafka's default limit and Flotilla's.
 */
final class TransactionsScript extends KafkaScript {
    private static final int TIMEOUT_MS = 900_000;
    private static final String MISSING = "txn-missing";

    private KafkaSocket socket;
    private Versions versions;

    /** The name of the transactional id, the topic and the group. */
    private String name;

    private Uuid topicId;
    private TransactionalRequests producer;
    private int sequence;

    private record Versions(
            String name, int init, int add, int end, int offsets, int produce, int fetch, int listOffsets) {
        /** KIP-890: the broker adds partitions and groups, and each transaction has its own epoch. */
        boolean bumpsEpoch() {
            return end >= 5;
        }
    }

    TransactionsScript() {
        super("transactions");
    }

    /** KAFKA-20785: a commit in the epoch that an abort has ended is fenced. */
    @Override
    List<String> expectedOfFlotilla() throws IOException {
        List<String> lines = new ArrayList<>(expected());
        for (String request : List.of("reverse the abort: ", "timed out, commit: ")) {
            String last = lines.reversed().stream() // only the last versions raise the epoch
                    .filter(line -> line.startsWith(request))
                    .findFirst()
                    .orElseThrow();
            lines.set(lines.lastIndexOf(last), last.replace("INVALID_TXN_STATE", "PRODUCER_FENCED"));
        }
        return lines;
    }

    @Override
    void run() throws Exception {
        try (var connection = new KafkaSocket(bootstrap)) {
            socket = connection;
            for (Versions each : List.of(
                    new Versions("oldest", 0, 0, 0, 0, 3, 4, 2),
                    new Versions("3.9", 5, 3, 4, 4, 11, 17, 9),
                    new Versions("4.3", 5, 3, 5, 5, 13, 18, 11))) {
                start(each);
                commitAndAbort();
                invalidProducers();
                invalidOffsets();
                fence();
                timeOut();
            }
            start(new Versions("admin", 5, 3, 5, 5, 13, 18, 11));
            invalidInits();
            bumpEpoch();
            interleave();
            list();
            describeInvalid();
        }
    }

    private void start(Versions next) throws Exception {
        versions = next;
        name = "txn-" + next.name();
        transcript.add("# " + name);
        topicId = admin.createTopics(List.of(new NewTopic(name, 1, (short) 1)))
                .topicId(name)
                .get();
        Await.until(
                "the topic is visible",
                TIMEOUT,
                () -> errors(call(KafkaRequests.listOffsets(name, -1), 2)).isEmpty());
        call(KafkaRequests.findCoordinator(name, 4), 4);
        call(TransactionalRequests.of(name).findCoordinator(), 4);
        init("init", TransactionalRequests.of(name).init(TIMEOUT_MS));
    }

    private void commitAndAbort() {
        end("commit nothing", true);
        end("abort nothing", false);
        if (!versions.bumpsEpoch()) {
            send("produce without adding", producer.produce(name, topicId, 0, "unadded"), versions.produce());
            send("offset without adding", producer.commitOffset(name, name, 9), versions.offsets());
        }
        send("add a missing topic", producer.addPartitions(name, MISSING), versions.add());
        send("add an internal topic", producer.addPartitions("__consumer_offsets"), versions.add());
        for (boolean commit : List.of(true, false)) {
            String outcome = commit ? "commit" : "abort";
            produce(outcome);
            send("produce again", producer.produce(name, topicId, sequence - 1, outcome), versions.produce());
            send("skip a sequence", producer.produce(name, topicId, sequence + 1, "gap"), versions.produce());
            commitOffset(commit ? 1 : 2);
            read();
            TransactionalRequests before = producer;
            end(outcome, commit);
            send(outcome + " again", before.end(commit), versions.end());
            send("reverse the " + outcome, before.end(!commit), versions.end());
            send("produce after the " + outcome, before.produce(name, topicId, 99, "late"), versions.produce());
            read();
        }
    }

    private void invalidProducers() {
        produce("survivor");
        var plain = MemoryRecords.withIdempotentRecords(
                Compression.NONE,
                producer.producerId(),
                (short) producer.epoch(),
                sequence,
                new SimpleRecord(new byte[1]));
        send("produce outside the open transaction", KafkaRequests.produce(name, topicId, plain), versions.produce());
        sendAll("unknown id", new TransactionalRequests(MISSING, producer.producerId() + 1_000_000, 0));
        sendAll("wrong producer id", new TransactionalRequests(name, producer.producerId() + 1_000_000, 0));
        sendAll("future epoch", producer.withEpoch(producer.epoch() + 5));
        var unnamed = new TransactionalRequests("", producer.producerId(), producer.epoch());
        send("empty id, add", unnamed.addPartitions(name), versions.add());
        send("empty id, end", unnamed.end(true), versions.end());
        send(
                "produce without an id",
                producer.produce(name, topicId, sequence, "unnamed").setTransactionalId(null),
                versions.produce());
        end("commit", true);
    }

    /** Sends each request of a transaction. */
    private void sendAll(String what, TransactionalRequests sender) {
        send(what + ", add", sender.addPartitions(name), versions.add());
        send(what + ", produce", sender.produce(name, topicId, 0, what), versions.produce());
        send(what + ", add offsets", sender.addOffsets(name), versions.add());
        send(what + ", offset", sender.commitOffset(name, name, 9), versions.offsets());
        send(what + ", commit", sender.end(true), versions.end());
    }

    private void invalidOffsets() {
        commitOffset(3);
        int version = versions.offsets();
        send("offset of a missing topic", producer.commitOffset(name, MISSING, 9), version);
        send("offset of an empty group id", producer.commitOffset("", name, 9), version);
        var large = producer.commitOffset(name, name, 9);
        large.topics().get(0).partitions().get(0).setCommittedMetadata("m".repeat(5_000));
        send("offset with large metadata", large, version);
        if (version >= 3) {
            send(
                    "offset of an unknown member",
                    producer.commitOffset(name, name, 9).setMemberId("m").setGenerationIdOrMemberEpoch(1),
                    version);
            send(
                    "offset with only a generation",
                    producer.commitOffset(name, name, 9).setGenerationIdOrMemberEpoch(0),
                    version);
            send(
                    "offset of a member that has not joined",
                    producer.commitOffset(name, name, 4).setMemberId("m"),
                    version);
            call(producer.addOffsets(MISSING), versions.add());
            send(
                    "offset of a missing group's member",
                    producer.commitOffset(MISSING, name, 9).setMemberId("m").setGenerationIdOrMemberEpoch(1),
                    version);
        }
        end("commit", true);
        commitOffset(5);
        // Without the state: until the transaction ends, Kafka withholds the offset that Flotilla already returns.
        transcript.add("plain commit over a pending offset: " + errors(call(KafkaRequests.commit(name, name, 6), 9)));
        end("commit", true);
    }

    private void fence() {
        produce("zombie");
        commitOffset(7);
        TransactionalRequests zombie = producer;
        init("init a successor", TransactionalRequests.of(name).init(TIMEOUT_MS));
        sendAll("fenced", zombie);
        send("fenced, abort", zombie.end(false), versions.end());
        send("fenced, init", zombie.init(TIMEOUT_MS), Math.max(3, versions.init()));
        produce("successor");
        end("commit", true);
        read();
    }

    private void timeOut() {
        init("init with a short timeout", TransactionalRequests.of(name).init(1));
        call(producer.addPartitions(name), versions.add());
        Await.until(
                "the transaction times out",
                TIMEOUT,
                () -> describe().transactionState().equals("CompleteAbort"));
        sendAll("timed out", producer);
        send("timed out, abort", producer.end(false), versions.end());
        if (versions.init() >= 3) {
            init("timed out, init", producer.init(TIMEOUT_MS));
        }
    }

    private void invalidInits() {
        produce("open");
        for (int timeoutMs : List.of(-1, 0, 3_600_001)) {
            init(
                    "init with a timeout of " + timeoutMs,
                    TransactionalRequests.of(name).init(timeoutMs));
        }
        init(
                "init a new id with a timeout of 0",
                TransactionalRequests.of(MISSING).init(0));
        init("init an empty id", TransactionalRequests.of("").init(TIMEOUT_MS));
        init("init with only a producer id", producer.withEpoch(-1).init(TIMEOUT_MS));
        init("init with a wrong producer id", producer.init(TIMEOUT_MS).setProducerId(producer.producerId() + 1));
    }

    /** KIP-360. */
    private void bumpEpoch() {
        TransactionalRequests before = producer;
        init("bump during a transaction", before.init(TIMEOUT_MS));
        init("bump again", before.init(TIMEOUT_MS));
        init("bump without a transaction", producer.init(TIMEOUT_MS));
        init("bump from an older epoch", before.init(TIMEOUT_MS));
    }

    /** The last stable offset ends up between an aborted batch and its marker. */
    private void interleave() {
        produce("aborted");
        var response = (InitProducerIdResponseData)
                call(TransactionalRequests.of("txn-other").init(TIMEOUT_MS), 5);
        var other = new TransactionalRequests("txn-other", response.producerId(), response.producerEpoch());
        send("another producer", other.produce(name, topicId, 0, "other"), versions.produce());
        end("abort", false);
        read();
    }

    private void list() {
        list("all", new ListTransactionsRequestData(), 0);
        list(
                "states",
                new ListTransactionsRequestData().setStateFilters(List.of("Ongoing", "Empty", "Dead", "ongoing")),
                0);
        list("an unknown state", new ListTransactionsRequestData().setStateFilters(List.of("Open")), 0);
        list(
                "producer ids",
                new ListTransactionsRequestData().setProducerIdFilters(List.of(producer.producerId(), -5L)),
                0);
        list("older than an hour", new ListTransactionsRequestData().setDurationFilter(3_600_000), 1);
        for (String pattern : List.of("txn-[0-9.]+", "other", "", "(")) {
            list("pattern '" + pattern + "'", new ListTransactionsRequestData().setTransactionalIdPattern(pattern), 2);
        }
    }

    private void list(String what, ListTransactionsRequestData request, int version) {
        var response = (ListTransactionsResponseData) call(request, version);
        transcript.add("list " + what + ": " + errors(response) + " "
                + response.transactionStates().stream()
                        .map(state -> state.transactionalId() + " " + state.transactionState())
                        .sorted()
                        .toList()
                + ", unknown states " + response.unknownStateFilters());
    }

    private void describeInvalid() {
        for (String id : List.of(MISSING, "")) {
            send("describe the id '" + id + "'", TransactionalRequests.of(id).describe(), 0);
        }
        send("producers of a missing topic", TransactionalRequests.describeProducers(MISSING, 0), 0);
        send("producers of a missing partition", TransactionalRequests.describeProducers(name, 1), 0);
        send("producers of an invalid topic", TransactionalRequests.describeProducers("a b", 0), 0);
    }

    private void init(String what, InitProducerIdRequestData request) {
        var response = (InitProducerIdResponseData) call(request, versions.init());
        if (errors(response).isEmpty()) {
            producer = new TransactionalRequests(name, response.producerId(), response.producerEpoch());
            sequence = 0;
        }
        record(what + " -> epoch " + response.producerEpoch(), response);
    }

    private void produce(String value) {
        if (!versions.bumpsEpoch()) {
            send("add", producer.addPartitions(name), versions.add());
        }
        send("produce '" + value + "'", producer.produce(name, topicId, sequence++, value), versions.produce());
    }

    private void commitOffset(long offset) {
        if (!versions.bumpsEpoch()) {
            send("add offsets", producer.addOffsets(name), versions.offsets());
        }
        send("offset " + offset, producer.commitOffset(name, name, offset), versions.offsets());
    }

    private void end(String what, boolean commit) {
        var response = (EndTxnResponseData) call(producer.end(commit), versions.end());
        if (errors(response).isEmpty() && versions.bumpsEpoch()) {
            producer = new TransactionalRequests(name, response.producerId(), response.producerEpoch());
            sequence = 0;
        }
        record(what + " -> epoch " + response.producerEpoch(), response);
    }

    private void send(String what, ApiMessage request, int version) {
        record(what, call(request, version));
    }

    private ApiMessage call(ApiMessage request, int version) {
        return TransactionalRequests.call(socket, request, version, ApiMessage.class);
    }

    private void record(String what, ApiMessage response) {
        Await.until(
                "the markers are written",
                TIMEOUT,
                () -> !describe().transactionState().startsWith("Prepare"));
        TransactionState state = describe();
        transcript.add("%s: %s | %s, epoch %d, %s | stable %d of %d | offset %s, stable %s"
                .formatted(
                        what,
                        errors(response),
                        state.transactionState(),
                        state.producerEpoch(),
                        state.topics().stream()
                                .map(topic -> topic.topic() + topic.partitions())
                                .sorted()
                                .toList(),
                        offset(-1, true),
                        offset(-1, false),
                        committed(false),
                        committed(true)));
    }

    private TransactionState describe() {
        return ((DescribeTransactionsResponseData) call(producer.describe(), 0))
                .transactionStates()
                .get(0);
    }

    private long offset(long timestamp, boolean readCommitted) {
        var request = KafkaRequests.listOffsets(name, timestamp).setIsolationLevel((byte) (readCommitted ? 1 : 0));
        return ((ListOffsetsResponseData) call(request, versions.listOffsets()))
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .offset();
    }

    private String committed(boolean requireStable) {
        int version = versions.bumpsEpoch() ? 9 : 7;
        var response = (OffsetFetchResponseData)
                call(KafkaRequests.committed(name, name, version).setRequireStable(requireStable), version);
        long offset = version >= 8
                ? response.groups().get(0).topics().get(0).partitions().get(0).committedOffset()
                : response.topics().get(0).partitions().get(0).committedOffset();
        return offset + (errors(response).isEmpty() ? "" : " " + errors(response));
    }

    /** Records the partition's contents at both isolation levels, its producers, and the id's timeout. */
    private void read() {
        for (boolean readCommitted : List.of(true, false)) {
            var request = KafkaRequests.fetch(name, topicId, 0).setIsolationLevel((byte) (readCommitted ? 1 : 0));
            var partition = ((FetchResponseData) call(request, versions.fetch()))
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            transcript.add("  %s: %s, stable %d of %d, first by timestamp %d"
                    .formatted(
                            readCommitted ? "read_committed" : "read_uncommitted",
                            visible(partition),
                            partition.lastStableOffset(),
                            partition.highWatermark(),
                            offset(0, readCommitted)));
        }
        var producers = (DescribeProducersResponseData) call(TransactionalRequests.describeProducers(name, 0), 0);
        transcript.add("  producers: "
                + producers.topics().get(0).partitions().get(0).activeProducers().stream()
                        .map(each -> "%s epoch %d sequence %d coordinator %d open from %d"
                                .formatted(
                                        each.producerId() == producer.producerId() ? "this" : "other",
                                        each.producerEpoch(),
                                        each.lastSequence(),
                                        each.coordinatorEpoch(),
                                        each.currentTxnStartOffset()))
                        .sorted()
                        .toList());
        TransactionState state = describe();
        transcript.add("  timeout " + state.transactionTimeoutMs() + ", started " + (state.transactionStartTimeMs() > 0)
                + ", same producer id " + (state.producerId() == producer.producerId()));
    }

    /** The records and markers that remain after a consumer's filter, and the consumer's next offset. */
    private static String visible(FetchResponseData.PartitionData partition) {
        var aborted = new ArrayList<>(Objects.requireNonNullElse(partition.abortedTransactions(), List.of()));
        List<String> records = new ArrayList<>();
        long next = 0;
        for (var batch : ((MemoryRecords) partition.records()).batches()) {
            batch.ensureValid();
            next = batch.nextOffset();
            Predicate<FetchResponseData.AbortedTransaction> covers =
                    each -> each.producerId() == batch.producerId() && each.firstOffset() <= batch.baseOffset();
            if (batch.isControlBatch()) {
                aborted.removeIf(covers);
                batch.forEach(marker -> records.add(marker.offset() + " "
                        + EndTransactionMarker.deserialize(marker).controlType()));
            } else if (aborted.stream().noneMatch(covers)) {
                batch.forEach(record -> records.add(record.offset() + " '" + Utils.utf8(record.value()) + "'"));
            }
        }
        return records + " next " + next;
    }
}
