package io.flotilla.gateway.consume;

import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.client.internal.fetch.FetchSettings.ResetPolicy;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.Subscribe;
import java.util.Optional;
import java.util.TreeSet;

/** A validated Subscribe request, with defaults filled in. */
record SubscribeSettings(
        String group,
        GroupSubscription subscription,
        ResetPolicy reset,
        int batchRecordsMax,
        int unackedRecordsMax,
        boolean paced,
        boolean serial,
        int ackTimeoutMs,
        int messageBytesMax,
        boolean transactional,
        boolean readCommitted) {
    private static final int BATCH_RECORDS = 500;

    /** The default of max.poll.interval.ms, which the Java consumer sends as its rebalance timeout. */
    private static final int REBALANCE_TIMEOUT_MS_MIN = 300_000;

    /** Short, because a member that has lost its coordinator soon stops delivering. */
    private static final Backoff.Limits COORDINATOR_BACKOFF = new Backoff.Limits(20, 200);

    /** @throws FlotillaException if the request is invalid */
    static SubscribeSettings of(Subscribe request) {
        Optional<String> regex = Optional.of(request.getRegex()).filter(text -> !text.isEmpty());
        Subscription subscription = new Subscription(new TreeSet<>(request.getTopicsList()), regex);
        Optional<FlotillaError> error = GroupRequestValidation.group(request.getGroup())
                .or(() -> GroupRequestValidation.subscription(subscription));
        if (error.isPresent()) {
            throw error.get().exception();
        }
        Limits.requireKnownPosition(request.getPositionValue());
        boolean paced = request.getMaxBatchRecords() == 0 && request.getMaxUnackedRecords() == 0;
        int grown = Limits.inRange(
                "max_grown_batch_records",
                request.getMaxGrownBatchRecords(),
                1,
                Limits.RESPONSE_RECORDS_MAX,
                BATCH_RECORDS);
        int batchRecords = paced ? grown : BATCH_RECORDS;
        return new SubscribeSettings(
                request.getGroup(),
                new GroupSubscription(subscription.topics(), regex),
                request.getPosition() == Position.POSITION_LATEST ? ResetPolicy.LATEST : ResetPolicy.EARLIEST,
                Limits.inRange(
                        "max_batch_records",
                        request.getMaxBatchRecords(),
                        1,
                        Limits.RESPONSE_RECORDS_MAX,
                        batchRecords),
                Limits.inRange(
                        "max_unacked_records",
                        request.getMaxUnackedRecords(),
                        1,
                        1_000_000,
                        Math.max(5_000, 4 * batchRecords)),
                paced,
                request.getSerial(),
                Limits.inRange("ack_timeout_ms", request.getAckTimeoutMs(), 1_000, 3_600_000, 60_000),
                Limits.messageBytes(request.getMaxMessageBytes()),
                request.getTransactional(),
                Limits.isReadCommitted(request.getIsolationLevelValue()));
    }

    GroupSettings groupSettings() {
        return new GroupSettings(
                group,
                new GroupSettings.Place(Optional.empty(), "", ""),
                Optional.empty(),
                Math.max(REBALANCE_TIMEOUT_MS_MIN, 2 * ackTimeoutMs),
                COORDINATOR_BACKOFF);
    }
}
