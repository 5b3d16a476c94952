package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.Interrupt;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.time.Clock;
import io.flotilla.server.input.ErrorMessages;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Checks that a cluster accepts writes by producing one record, with acks=all, to a temporary topic. */
final class FirstWrite {
    private static final int REPLICAS_MAX = 3;
    private static final long PAUSE_MS = 50;
    private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(30);

    /** Otherwise every new cluster's trash would list the topic. */
    private static final Map<String, String> NO_TRASH = Map.of(TopicConfigKey.TRASH_RETENTION_MS.key(), "0");

    private final Admin admin;
    private final Map<String, String> config;
    private final Clock clock;
    private final Consumer<String> warning;
    private final String topic = "first-write-" + UUID.randomUUID();

    /**
     * @param config the producer's configuration
     * @param warning receives non-fatal errors
     */
    FirstWrite(Admin admin, Map<String, String> config, Clock clock, Consumer<String> warning) {
        this.admin = admin;
        this.config = config;
        this.clock = clock;
        this.warning = warning;
    }

    /** Waits until the record is acknowledged and the topic is deleted, and returns its replication factor. */
    int await(int brokers, long deadlineNanos) throws CommandFailure, InterruptedException {
        int replicas = Math.min(REPLICAS_MAX, brokers);
        Optional<String> leftBehind;
        try (Interrupt interrupt = new Interrupt()) {
            interrupt.onInterrupt(this::deleteOnce);
            try {
                create(new NewTopic(topic, 1, replicas).withConfigs(NO_TRASH), deadlineNanos);
                write(deadlineNanos);
            } catch (CommandFailure | FlotillaException e) {
                deleteTopic(deadlineNanos).ifPresent(warning);
                throw e;
            }
            leftBehind = deleteTopic(deadlineNanos);
        }
        if (leftBehind.isPresent()) {
            throw new CommandFailure("the first write was acknowledged, but " + leftBehind.get());
        }
        return replicas;
    }

    /** Retries until the deadline, because a cluster that has just started may time out the first attempts. */
    private void create(NewTopic wanted, long deadlineNanos) throws CommandFailure, InterruptedException {
        Optional<FlotillaError> refusal = refusal(() -> admin.createTopics(List.of(wanted)));
        while (refusal.isPresent() && refusal.get().code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
            FlotillaError error = refusal.get();
            if (!error.code().retriable() && !wanted.configs().isEmpty()) { // as below the trash's feature level
                create(wanted.withConfigs(Map.of()), deadlineNanos);
                return;
            } else if (!error.code().retriable() || clock.nanos() - deadlineNanos > 0) {
                throw new CommandFailure("could not create the topic for the first write: " + error);
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            refusal = refusal(() -> admin.createTopics(List.of(wanted)));
        }
    }

    private void write(long deadlineNanos) throws CommandFailure, InterruptedException {
        try (Producer producer = new Producer(config)) {
            producer.send(ProducerRecord.of(topic, null, "first"))
                    .get(Math.max(0, deadlineNanos - clock.nanos()), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new CommandFailure("the first write failed: " + ErrorMessages.describe(e));
        } catch (TimeoutException e) {
            throw new CommandFailure("the first write was not acknowledged in time");
        }
    }

    /** Returns why the topic may still exist. It retries beyond the deadline, which a slow start may have used up. */
    private Optional<String> deleteTopic(long deadlineNanos) throws InterruptedException {
        long nowNanos = clock.nanos();
        long endNanos = nowNanos + Math.max(deadlineNanos - nowNanos, DELETION_TIMEOUT.toNanos());
        Optional<FlotillaError> refusal = deleteOnce();
        while (refusal.isPresent() && refusal.get().code().retriable() && clock.nanos() - endNanos < 0) {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            refusal = deleteOnce();
        }
        return refusal.map(error -> "its topic could not be deleted: " + error
                + "; run: flotilla topics --delete --if-exists --topic " + topic);
    }

    private Optional<FlotillaError> deleteOnce() {
        return refusal(() -> admin.deleteTopics(List.of(topic)))
                .filter(error -> error.code() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }

    private static Optional<FlotillaError> refusal(Supplier<List<TopicResult>> call) {
        try {
            return call.get().get(0).error();
        } catch (FlotillaException e) {
            return Optional.of(e.error());
        }
    }
}
