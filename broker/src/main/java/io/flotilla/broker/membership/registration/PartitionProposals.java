package io.flotilla.broker.membership.registration;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.isr.ProposalOutcome;
import io.flotilla.broker.replication.partition.context.IsrProposer;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.wire.StatusErrors;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the leaders' ISR proposals to the controller in batches, with one request in flight, and reports each outcome
 * (R4). Any thread may propose; the state is confined to the loop.
 *
 * <p>A burst of thousands usually follows a broker failure, which the controller is about to handle itself. The first
 * batches are therefore small, so that they do not delay it, and proposals that have become obsolete are not sent.
 */
public final class PartitionProposals implements IsrProposer {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionProposals.class);

    /** Proposals per request; keeps it far below the controller's command size limit of 1 MiB. */
    private static final int BATCH_MAX = 2_000;

    /** Proposals in the first request of a burst. The limit doubles with each consecutive request. */
    private static final int FIRST_BATCH_MAX = 100;

    private final ControlLoop loop;
    private final ControllerClient controller;
    private final LongSupplier brokerEpoch;
    private final Supplier<MetadataImage> applied;
    private final Map<PartitionId, Waiting> waiting = new LinkedHashMap<>();
    private final Backoff backoff = new Backoff(Backoff.FAST);
    private boolean busy;
    /** Proposals in the next request, from FIRST_BATCH_MAX to BATCH_MAX. */
    private int batchMax = FIRST_BATCH_MAX;

    private record Waiting(IsrProposal proposal, Consumer<ProposalOutcome> proposer) {}

    /**
     * @param brokerEpoch this broker's epoch, or -1 before registration; thread-safe
     * @param applied the applied metadata; thread-safe
     */
    public PartitionProposals(
            ControlLoop loop, ControllerClient controller, LongSupplier brokerEpoch, Supplier<MetadataImage> applied) {
        this.loop = loop;
        this.controller = controller;
        this.brokerEpoch = brokerEpoch;
        this.applied = applied;
    }

    /**
     * Sends a proposal once. A later proposal for the same partition replaces an unsent one, which ends as NOT_SENT.
     *
     * @param proposer called exactly once with the outcome, on any thread
     */
    @Override
    public void propose(PartitionId partition, IsrProposal proposal, Consumer<ProposalOutcome> proposer) {
        loop.execute(() -> {
            Waiting replaced = waiting.put(partition, new Waiting(proposal, proposer));
            if (replaced != null) {
                replaced.proposer().accept(ProposalOutcome.NOT_SENT);
            }
            // Runs after the tasks already queued, so that proposals caused by one event share a request.
            loop.execute(this::send);
        });
    }

    private void send() {
        if (busy) {
            return;
        }
        Map<PartitionId, Waiting> batch = next();
        if (batch.isEmpty()) {
            batchMax = FIRST_BATCH_MAX;
            return;
        }
        long epoch = brokerEpoch.getAsLong();
        if (epoch < 0) {
            batch.values().forEach(one -> one.proposer().accept(ProposalOutcome.NOT_SENT));
            return;
        }
        busy = true;
        List<Proposal> proposals = new ArrayList<>();
        batch.forEach((partition, one) -> proposals.add(new Proposal(partition, one.proposal())));
        controller
                .propose(epoch, proposals)
                .whenComplete((results, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        backoff.reset();
                        onResults(batch, results);
                        batchMax = Math.min(2 * batchMax, BATCH_MAX);
                        sendAgain(0);
                    } else {
                        failed(batch, StatusErrors.ofFailure(failure));
                    }
                }));
    }

    /** Takes the oldest proposals. Obsolete ones end as NOT_SENT. */
    private Map<PartitionId, Waiting> next() {
        MetadataImage image = applied.get();
        Map<PartitionId, Waiting> batch = new LinkedHashMap<>();
        Iterator<Map.Entry<PartitionId, Waiting>> oldest = waiting.entrySet().iterator();
        while (oldest.hasNext() && batch.size() < batchMax) {
            Map.Entry<PartitionId, Waiting> entry = oldest.next();
            oldest.remove();
            if (isObsolete(entry.getValue().proposal(), entry.getKey(), image)) {
                entry.getValue().proposer().accept(ProposalOutcome.NOT_SENT);
            } else {
                batch.put(entry.getKey(), entry.getValue());
            }
        }
        return batch;
    }

    /** Whether the metadata already has a later partition epoch, so that the controller would reject the proposal. */
    private static boolean isObsolete(IsrProposal proposal, PartitionId partition, MetadataImage image) {
        return image.topics()
                .partition(partition)
                .filter(state -> state.partitionEpoch() > proposal.partitionEpoch())
                .isPresent();
    }

    private static void onResults(Map<PartitionId, Waiting> batch, List<Optional<FlotillaError>> results) {
        int position = 0;
        for (Map.Entry<PartitionId, Waiting> entry : batch.entrySet()) {
            // Proposals without a result have an unknown outcome.
            ProposalOutcome outcome =
                    position < results.size() ? outcome(results.get(position)) : ProposalOutcome.UNKNOWN;
            LOG.debug("proposal {} of {}: {}", entry.getValue().proposal(), entry.getKey(), outcome);
            entry.getValue().proposer().accept(outcome);
            position++;
        }
    }

    private static ProposalOutcome outcome(Optional<FlotillaError> error) {
        if (error.isEmpty()) {
            return ProposalOutcome.ACCEPTED;
        } else if (error.get().outcome() != Outcome.NOT_APPLIED) {
            return ProposalOutcome.UNKNOWN;
        }
        return error.get().code() == ErrorCode.INELIGIBLE_REPLICA
                ? ProposalOutcome.INELIGIBLE
                : ProposalOutcome.REFUSED;
    }

    private void failed(Map<PartitionId, Waiting> batch, FlotillaError error) {
        LOG.debug("{} proposals failed: {}", batch.size(), error);
        long wait = backoff.nextNanos();
        if (error.outcome() == Outcome.NOT_APPLIED && error.code() == ErrorCode.NOT_CONTROLLER) {
            // Definitely not applied: retry at the next node, unless the partition has a later proposal.
            batch.forEach((partition, one) -> {
                if (waiting.putIfAbsent(partition, one) != null) {
                    one.proposer().accept(ProposalOutcome.NOT_SENT);
                }
            });
        } else {
            ProposalOutcome outcome = outcome(Optional.of(error));
            batch.values().forEach(one -> one.proposer().accept(outcome));
        }
        sendAgain(wait);
    }

    private void sendAgain(long waitNanos) {
        if (waitNanos == 0) {
            busy = false;
            send();
            return;
        }
        loop.after(waitNanos, () -> {
            busy = false;
            send();
        });
    }
}
