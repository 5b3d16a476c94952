package io.flotilla.sim.gateway;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.Outcome;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.rpc.StubClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes numbered records to one topic through the gateway. With a producer token, it resends the first failed
 * request and all later ones on a new call; without one it never resends.
 */
final class Publisher {
    private static final int IN_FLIGHT_MAX = 24;
    private static final int KEYS = 20;

    /** The first request sequence that the gateway maps to the next producer epoch. */
    private static final int EPOCH_SEQUENCES = 1 << 17;

    private final ClientContext context;
    private final StableTopics topics;
    private final PublishedOnce history;
    private final String name;
    private final StubClient client;
    private final Random random;
    private final String topic;
    private final int partitions;
    private final boolean usesToken;
    private final Deque<Request> unsent = new ArrayDeque<>();
    private final Deque<Request> inFlight = new ArrayDeque<>();

    /** Partitions that must still acknowledge a record after {@link #finish}. */
    private final Set<Integer> awaited = new TreeSet<>();

    private StubClient.@Nullable Call<PublishRequest> call;
    private boolean unary;
    private boolean cancelled;
    private int calls;
    private String token = "";
    private boolean creatingToken;
    private long nextValue;
    private long sequence;
    private boolean finishing;
    private long acknowledged;
    private long duplicates;

    /** @param intact maps a partition number to its id; empty if its acknowledgements cannot be checked */
    private record Request(PublishRequest message, long firstValue, IntFunction<Optional<PartitionId>> intact) {}

    Publisher(ClientContext context, StableTopics topics, PublishedOnce history, int host, boolean usesToken) {
        this.context = context;
        this.topics = topics;
        this.history = history;
        this.usesToken = usesToken;
        this.name = "publisher" + host;
        this.client = new StubClient(context.wire(), context.bootstrap(), host, name);
        this.random = client.random();
        this.topic = context.names().get(random.nextInt(context.names().size())).topic();
        this.partitions = GatewayClients.partitionsOf(topic, context.names()).size();
        this.sequence = random.nextBoolean() ? 0 : EPOCH_SEQUENCES - random.nextInt(300);
        this.nextValue = host * PublishedOnce.FIRST_VALUE;
        client.within(3_000, this::tick);
    }

    private void tick() {
        client.within(1_500, this::tick);
        if (usesToken && token.isEmpty()) {
            createToken();
            return;
        }
        if (!finishing) {
            int burst = 1 + random.nextInt(random.nextInt(10) == 0 ? 12 : 2);
            for (int i = 0; i < burst && pending() < IN_FLIGHT_MAX; i++) {
                enqueue(Stream.generate(this::randomRecord)
                        .limit(1L + random.nextInt(3))
                        .toList());
            }
            if (random.nextInt(12) == 0) {
                client.within(10, this::cancel);
            }
        } else if (pending() == 0 && !awaited.isEmpty()) {
            enqueue(awaited.stream()
                    .map(partition -> randomRecord().setPartition(partition))
                    .toList());
        }
        send();
    }

    private void createToken() {
        if (!creatingToken) {
            creatingToken = true;
            var creation = client.call(
                    StreamServiceGrpc.getCreateProducerTokenMethod(),
                    name,
                    response -> token = response.getProducerToken(),
                    error -> creatingToken = false);
            creation.send(
                    CreateProducerTokenRequest.newBuilder().setTopic(topic).build());
            creation.halfClose();
        }
    }

    private PublishRecord.Builder randomRecord() {
        PublishRecord.Builder record = PublishRecord.newBuilder();
        if (TopicPlan.isCompacted(topic)) {
            record.setKey(ByteString.copyFrom(Ints.toByteArray(random.nextInt(KEYS))));
        } else if (random.nextBoolean()) {
            // Shorter than four bytes: the checks assume that records with four-byte keys may be compacted away.
            record.setKey(ByteString.copyFromUtf8(Integer.toString(random.nextInt(KEYS))));
        }
        return random.nextInt(3) == 0 ? record.setPartition(random.nextInt(partitions)) : record;
    }

    private void enqueue(List<PublishRecord.Builder> records) {
        PublishRequest.Builder message = PublishRequest.newBuilder().setTopic(topic);
        long firstValue = nextValue;
        records.forEach(
                record -> message.addRecords(record.setValue(ByteString.copyFrom(Longs.toByteArray(nextValue++)))));
        if (usesToken) {
            sequence += 1 + random.nextInt(2);
            message.setProducerToken(token).setSequence(sequence);
        }
        unsent.add(new Request(message.build(), firstValue, topics.intactFromNow(topic)));
    }

    private void send() {
        while (!unsent.isEmpty() && (call == null || !(unary || cancelled))) {
            StubClient.Call<PublishRequest> open = call == null ? startCall() : call;
            Request request = unsent.remove();
            inFlight.add(request);
            String source = name + (usesToken ? " token " + token : " call " + calls);
            values(request).forEach(value -> history.sent(source, value));
            int timeoutMs = finishing ? 0 : 1 + random.nextInt(random.nextInt(4) == 0 ? 500 : 15_000);
            context.world()
                    .trace()
                    .say(
                            name,
                            "sends sequence %d, values from %d, timeout %d ms",
                            request.message().getSequence(),
                            request.firstValue(),
                            timeoutMs);
            open.send(request.message().toBuilder().setTimeoutMs(timeoutMs).build());
            if (unary) {
                open.halfClose();
            }
        }
    }

    private StubClient.Call<PublishRequest> startCall() {
        calls++;
        cancelled = false;
        unary = random.nextBoolean();
        call = client.call(
                unary ? StreamServiceGrpc.getPublishMethod() : StreamServiceGrpc.getPublishStreamMethod(),
                name,
                this::onResponse,
                this::onClose);
        return call;
    }

    private void onResponse(PublishResponse response) {
        Request request = inFlight.element();
        int results = response.getResultsCount();
        if (results != request.message().getRecordsCount() && (results > 0 || !response.hasError())) {
            throw new Violation("PublishResults", name + " sent " + request.message() + " and received " + response);
        }
        boolean rejected = response.getError().getOutcome() == Outcome.OUTCOME_NOT_APPLIED;
        for (int i = 0; i < request.message().getRecordsCount(); i++) {
            PublishResult result = results == 0 ? PublishResult.getDefaultInstance() : response.getResults(i);
            if (result.hasOffset()) {
                onAcknowledged(request, request.firstValue() + i, result);
            } else {
                checkRejection(request, IntStream.of(result.getPartition()), result.getError());
            }
            if (rejected || result.getError().getOutcome() == Outcome.OUTCOME_NOT_APPLIED) {
                history.notApplied(request.firstValue() + i);
            }
        }
        if (response.hasError()) {
            FlotillaError error = Errors.ofMessage(response.getError());
            context.world().trace().say(name, "values from %d failed: %s", request.firstValue(), error);
            checkRejection(request, IntStream.range(0, partitions), response.getError());
            if (usesToken) {
                if (isPermanent(response.getError())) {
                    abandon();
                } else {
                    cancel();
                }
                return;
            }
        }
        inFlight.remove();
    }

    private void onAcknowledged(Request request, long value, PublishResult result) {
        acknowledged++;
        duplicates += result.getDuplicate() ? 1 : 0;
        awaited.remove(result.getPartition());
        request.intact().apply(result.getPartition()).ifPresent(partition -> {
            Durability durability = topics.cluster()
                    .controller()
                    .image()
                    .topics()
                    .withId(partition.topic())
                    .orElseThrow()
                    .settings()
                    .durability();
            context.checks()
                    .observer()
                    .acked(
                            partition,
                            new AckedRecord(
                                    value,
                                    result.getOffset(),
                                    -1,
                                    durability,
                                    context.world().nowNanos()));
        });
    }

    /**
     * Throws on a permanent error, unless the topic was recreated or may have lost records. An unknown outcome is also
     * allowed after records were deleted or compacted, because the leader may then be unable to deduplicate a resend.
     */
    private void checkRejection(Request request, IntStream suspects, Error error) {
        boolean notApplied = error.getOutcome() == Outcome.OUTCOME_NOT_APPLIED;
        if (isPermanent(error)
                && suspects.allMatch(number -> request.intact()
                        .apply(number)
                        .filter(id -> notApplied || !mayHaveRemovedRecords(id))
                        .isPresent())) {
            throw new Violation(
                    "ResendAccepted",
                    name + " cannot publish values from " + request.firstValue() + ": " + Errors.ofMessage(error));
        }
    }

    private static boolean isPermanent(Error error) {
        return error.getCode() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER.number()
                || error.getCode() == ErrorCode.INVALID_REQUEST.number();
    }

    private boolean mayHaveRemovedRecords(PartitionId partition) {
        return TopicPlan.isCompacted(topic)
                || context.checks().histories().of(partition).logStart() > 0;
    }

    private void onClose(Optional<FlotillaError> error) {
        call = null;
        if (error.isPresent() && unary && !cancelled && !inFlight.isEmpty()) {
            onResponse(PublishResponse.newBuilder()
                    .setError(Errors.toMessage(error.get()))
                    .build());
        }
        if (usesToken) {
            inFlight.descendingIterator().forEachRemaining(unsent::addFirst);
        }
        inFlight.clear();
        client.within(error.isPresent() ? 500 : 5, this::send);
    }

    private void cancel() {
        if (call != null) {
            cancelled = true;
            call.cancel();
        }
    }

    /** Drops all pending requests and the token. */
    private void abandon() {
        cancel();
        unsent.clear();
        inFlight.clear();
        token = "";
    }

    private static LongStream values(Request request) {
        return LongStream.range(
                request.firstValue(), request.firstValue() + request.message().getRecordsCount());
    }

    private int pending() {
        return unsent.size() + inFlight.size();
    }

    /** Stops the random load, and keeps sending until every available partition has acknowledged another record. */
    void finish(List<PartitionName> available) {
        finishing = true;
        awaited.addAll(GatewayClients.partitionsOf(topic, available));
        if (awaited.size() < partitions) {
            abandon();
        }
    }

    Optional<String> unfinished() {
        return pending() == 0 && awaited.isEmpty()
                ? Optional.empty()
                : Optional.of(name + " has " + pending() + " pending requests and awaits partitions " + awaited + " of "
                        + topic);
    }

    StubClient client() {
        return client;
    }

    long acknowledged() {
        return acknowledged;
    }

    long duplicates() {
        return duplicates;
    }
}
