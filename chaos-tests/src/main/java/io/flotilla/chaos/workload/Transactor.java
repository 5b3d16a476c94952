package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.chaos.workload.TransactionalClient.Session;
import io.flotilla.client.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transactions of one transactional id, and records them. Aborts some on purpose, and abandons others to a
 * successor that fences the producer. Replaces the producer after an unknown outcome. Used and closed by one thread.
 */
final class Transactor implements AutoCloseable {
    private static final int ABORT_EVERY = 7;
    private static final int ABANDON_EVERY = 30;

    /** Transactions stay open for up to this long before they end, so that most faults hit an open one. */
    private static final int OPEN_MS_MAX = 200;

    private static final int RETRY_MS = 100;

    /** Longer than the delivery timeout, so it only limits the wait for a client that never completes a send. */
    private static final int SEND_SECONDS_MAX = 40;

    private final Load load;
    private final Workload workload;
    private final TransactionalClient client;
    private final SplittableRandom random;
    private @Nullable Session producer;
    private int process;
    private long begun;

    /** A record to send. */
    record Entry(TopicPartition partition, int amount) {}

    Transactor(Load load, Workload workload, TransactionalClient client, SplittableRandom random) {
        this.load = load;
        this.workload = workload;
        this.client = client;
        this.random = random;
        this.process = load.newProcess(workload);
    }

    int process() {
        return process;
    }

    /** Starts a producer if there is none, which ends its predecessor's transaction. Returns false if that failed. */
    boolean ensureProducer() {
        if (producer == null && !succeeds(() -> producer = newProducer())) {
            load.pause(RETRY_MS);
        }
        return producer != null;
    }

    private Session newProducer() {
        Session created = client.newSession();
        try {
            created.initTransactions();
            return created;
        } catch (RuntimeException e) {
            created.close();
            throw e;
        }
    }

    /**
     * Runs one transaction, after {@link #ensureProducer}. Returns true if it is known to have committed.
     *
     * @param offsets the consumed offsets to commit; may be empty
     */
    boolean run(List<Entry> entries, Map<TopicPartition, Long> offsets) {
        Attempt attempt = new Attempt(entries, offsets);
        begun++;
        if (begun % ABANDON_EVERY == 3) {
            return attempt.end(attempt.abandon());
        }
        return attempt.end(attempt.complete(begun % ABORT_EVERY != 2));
    }

    /** Writes the records and closes the producer, so that only the timeout can end the transaction. */
    void leaveOpen(List<Entry> entries) {
        Attempt attempt = new Attempt(entries, Map.of());
        succeeds(() -> attempt.begin(entries.size()));
        close();
        attempt.end(OpType.FAIL);
    }

    /** Runs a call of the client, and records its exception. */
    boolean succeeds(Runnable call) {
        try {
            call.run();
            return true;
        } catch (RuntimeException e) {
            load.recordError(process, e.getCause() == null ? e.toString() : e + ", caused by " + e.getCause());
            return false;
        }
    }

    @Override
    public void close() {
        if (producer != null) {
            producer.close();
            producer = null;
        }
    }

    private final class Attempt {
        private final Session session = Objects.requireNonNull(producer);
        private final List<Entry> entries;
        private final Map<TopicPartition, Long> offsets;
        private final List<Mop.Send> sends;
        private final List<CompletableFuture<Long>> sent = new ArrayList<>();

        Attempt(List<Entry> entries, Map<TopicPartition, Long> offsets) {
            this.entries = entries;
            this.offsets = offsets;
            this.sends = entries.stream()
                    .map(entry -> Mop.Send.unknown(
                            entry.partition().toString(),
                            Money.value(load.newValue(entry.partition()), entry.amount())))
                    .toList();
            load.history().write(process, OpType.INVOKE, Act.SEND, sends);
        }

        /** Only a failed commit has an unknown outcome: without a commit request, the transaction cannot commit. */
        OpType complete(boolean commit) {
            if (succeeds(() -> begin(entries.size()))) {
                load.pause(random.nextInt(OPEN_MS_MAX));
                record(commit ? Act.COMMIT_TRANSACTION : Act.ABORT_TRANSACTION);
                if (commit && succeeds(session::commitTransaction)) {
                    return OpType.OK;
                } else if (commit) {
                    close();
                    return OpType.INFO;
                }
            }
            if (!succeeds(session::abortTransaction)) {
                close();
            }
            return OpType.FAIL;
        }

        /** Writes some records and starts a successor. The fenced producer then tries to write the rest and commit. */
        OpType abandon() {
            producer = null;
            try (session) {
                if (!succeeds(() -> begin(1 + random.nextInt(entries.size()))) || !ensureProducer()) {
                    return OpType.FAIL;
                }
                record(Act.FENCE);
                try {
                    sendUpTo(entries.size());
                    awaitAcks();
                    record(Act.COMMIT_TRANSACTION);
                    session.commitTransaction();
                    return OpType.OK;
                } catch (RuntimeException expected) {
                    load.recordHandledError(process, expected.toString());
                    return OpType.FAIL;
                }
            }
        }

        /** Writes the offsets and the first {@code count} records, and waits until they are acknowledged. */
        void begin(int count) {
            session.beginTransaction();
            sendUpTo(count);
            if (!offsets.isEmpty()) {
                session.sendOffsetsToTransaction(offsets);
            }
            awaitAcks();
        }

        private void sendUpTo(int count) {
            for (int i = sent.size(); i < count; i++) {
                sent.add(session.send(entries.get(i).partition(), sends.get(i).value()));
            }
        }

        private void awaitAcks() {
            CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new))
                    .orTimeout(SEND_SECONDS_MAX, TimeUnit.SECONDS)
                    .join();
        }

        private void record(Act event) {
            load.history().write(process, OpType.INFO, event, List.of());
        }

        /** Records the outcome, and returns whether it is a commit. */
        boolean end(OpType outcome) {
            List<Mop.Send> results = new ArrayList<>();
            for (int i = 0; i < sends.size(); i++) {
                Mop.Send send = sends.get(i);
                results.add(
                        switch (outcome) {
                            case OK ->
                                Mop.Send.acked(
                                        send.key(), send.value(), sent.get(i).join());
                            case FAIL -> Mop.Send.notApplied(send.key(), send.value());
                            default -> send;
                        });
            }
            if (load.endSend(process, workload, results) == OpType.INFO) {
                process = load.newProcess(workload);
            }
            return outcome == OpType.OK;
        }
    }
}
