package io.flotilla.quorum.raft;

import com.google.common.util.concurrent.MoreExecutors;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns Raft's notifications, which may race and repeat, into an alternating sequence of ready and lost. */
final class LeadershipEvents {

    /** The term value that means that this node is not the leader. */
    static final long NONE = -1;

    private static final Logger LOG = LoggerFactory.getLogger(LeadershipEvents.class);

    private final LeadershipListener listener;
    private final Executor inOrder;

    /** The term that the listener was last notified of, or NONE after a loss. */
    private long termReady = NONE;

    /** The highest term announced so far; a term is never announced twice. */
    private long termAnnounced = NONE;

    LeadershipEvents(LeadershipListener listener, Executor pool) {
        this.listener = listener;
        this.inOrder = MoreExecutors.newSequentialExecutor(task -> {
            try {
                pool.execute(task);
            } catch (RejectedExecutionException poolIsClosed) {
                task.run();
            }
        });
    }

    synchronized void ready(long term) {
        if (term <= termAnnounced) {
            return;
        }
        lost();
        termReady = term;
        termAnnounced = term;
        dispatch(() -> listener.leaderReady(term));
    }

    synchronized void lost() {
        if (termReady != NONE) {
            termReady = NONE;
            dispatch(listener::notLeader);
        }
    }

    /**
     * Corrects the listener's state if racing notifications left it wrong. The term is read under the lock, so that it
     * cannot be older than a concurrent notification.
     *
     * @param termLed the term in which this node is the ready leader, or NONE
     */
    synchronized void reconcile(LongSupplier termLed) {
        long term = termLed.getAsLong();
        if (term == NONE) {
            lost();
        } else {
            ready(term);
        }
    }

    private void dispatch(Runnable event) {
        inOrder.execute(() -> {
            try {
                event.run();
            } catch (RuntimeException e) {
                LOG.error("A Raft leadership listener failed", e);
            }
        });
    }
}
