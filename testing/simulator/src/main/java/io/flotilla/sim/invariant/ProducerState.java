package io.flotilla.sim.invariant;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.client.TopicPlan;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Each producer's batches have consecutive sequences, and the log detects a retry of any of the last five as a
 * duplicate. The gateway's sequences may have gaps, but must increase.
 */
public final class ProducerState implements Predicate {
    private static final int REMEMBERED = 5;

    private final Map<ReplicaId, Walk> walks = new TreeMap<>();

    /** The producers whose sequences have no gaps. Only record values tell Java producers from the gateway's. */
    private final Set<Long> javaProducers = new TreeSet<>();

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            if (cluster.losses().mustKeep(partition)) {
                for (ReplicaView replica : cluster.replicas(partition)) {
                    Walk walk = walks.computeIfAbsent(
                            ReplicaId.of(replica), id -> new Walk(id, isDeadLetters(cluster, partition)));
                    walk.follow(replica.stored());
                    replica.log()
                            .filter(log -> ActiveRole.hasHealthyLog(replica))
                            .ifPresent(log -> verify(replica, log, walk));
                }
            }
        }
    }

    private static boolean isDeadLetters(ClusterView cluster, PartitionId partition) {
        return cluster.controller()
                .image()
                .topics()
                .withId(partition.topic())
                .filter(topic -> topic.name().equals(TopicPlan.DEAD_LETTERS.name()))
                .isPresent();
    }

    private void verify(ReplicaView replica, PartitionLog log, Walk walk) {
        check(
                log.producers().size() == walk.latest.size()
                        || (log.logStart() > 0 && log.producers().size() > walk.latest.size()),
                "broker %d knows %d producers of %s, and its batches are of %d",
                replica.node().id(),
                log.producers().size(),
                replica.partition(),
                walk.latest.size());
        for (Deque<StoredBatch> batches : walk.latest.values()) {
            for (StoredBatch batch : batches) {
                boolean sparse = !javaProducers.contains(batch.producerId());
                SequenceCheckResult verdict = sparse
                        ? log.producers()
                                .checkSparse(BatchRegion.of(batch.view().entry()), SparseSequence.NONE)
                        : log.producers().check(batch.view());
                check(
                        verdict.equals(
                                sparse
                                        ? new SequenceCheckResult.Retry(batch.baseOffset())
                                        : new SequenceCheckResult.Duplicate(
                                                batch.baseOffset(), batch.nextOffset() - 1)),
                        "broker %d would classify a retry of %s of %s, producer %d, sequence %d, as %s",
                        replica.node().id(),
                        batch,
                        replica.partition(),
                        batch.producerId(),
                        batch.baseSequence(),
                        verdict);
            }
        }
    }

    private final class Walk extends LogFold {
        private final ReplicaId replica;
        /** Whether the gateway writes all records, with the values of other producers. */
        private final boolean copies;
        /** The last batches of each producer's latest epoch, oldest first. */
        private final Map<Long, Deque<StoredBatch>> latest = new TreeMap<>();

        /** Whether compaction has removed records from an earlier batch. */
        private boolean cleaned;
        /** The highest epoch in each producer's markers. */
        private final Map<Long, Integer> markerEpochs = new TreeMap<>();

        Walk(ReplicaId replica, boolean copies) {
            this.copies = copies;
            this.replica = replica;
        }

        @Override
        void reset() {
            cleaned = false;
            latest.clear();
            markerEpochs.clear();
        }

        @Override
        void add(StoredBatch batch) {
            cleaned |= !batch.isWhole();
            if (batch.producerId() < 0) {
                return;
            }
            Deque<StoredBatch> before = latest.computeIfAbsent(batch.producerId(), id -> new ArrayDeque<>());
            if (batch.isMarker()) {
                markerEpochs.merge(batch.producerId(), batch.producerEpoch(), Math::max);
                before.removeIf(earlier -> earlier.producerEpoch() < batch.producerEpoch());
                return;
            }
            StoredBatch last = before.peekLast();
            boolean sameEpoch = last != null && last.producerEpoch() == batch.producerEpoch();
            int expected = sameEpoch ? (last.lastSequence() + 1) & Integer.MAX_VALUE : 0;
            boolean begins = last == null && (isTrimmed() || cleaned);
            boolean skipsCompacted =
                    cleaned && (!sameEpoch || batch.baseSequence() > expected); // old empty batches are removed
            if (TransactionalProducerIds.contains(batch.producerId())
                    || (!copies
                            && batch.records().stream()
                                    .anyMatch(record -> record.value() < PublishedOnce.FIRST_VALUE))) {
                javaProducers.add(batch.producerId());
            }
            boolean continues = javaProducers.contains(batch.producerId())
                    ? batch.baseSequence() == expected || begins || skipsCompacted
                    : last == null || SparseSequence.of(batch.view()) > SparseSequence.of(last.view());
            check(
                    continues
                            && markerEpochs.getOrDefault(batch.producerId(), 0) <= batch.producerEpoch()
                            && (last == null || last.producerEpoch() <= batch.producerEpoch()),
                    "broker %d holds %s of %s, producer %d epoch %d sequence %d, and %d was expected after %s",
                    replica.node(),
                    batch,
                    replica.partition(),
                    batch.producerId(),
                    batch.producerEpoch(),
                    batch.baseSequence(),
                    expected,
                    last);
            if (!sameEpoch) {
                before.clear();
            }
            before.addLast(batch);
            if (before.size() > REMEMBERED) {
                before.removeFirst();
            }
        }
    }
}
