package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Raft's notifications race and repeat; the listener gets strictly alternating ready and lost events. */
class LeadershipEventsTest {

    private final List<String> delivered = new ArrayList<>();
    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final LeadershipEvents events = new LeadershipEvents(
            new LeadershipListener() {
                @Override
                public void leaderReady(long term) {
                    delivered.add("ready " + term);
                }

                @Override
                public void notLeader() {
                    delivered.add("lost");
                }
            },
            pool::add);

    @Test
    void lossWithoutLeadershipIsNotReported() {
        events.lost();

        assertThat(delivered()).isEmpty();
    }

    @Test
    void duplicateNotificationsAreDeliveredOnce() {
        events.ready(1);
        events.ready(1);
        events.lost();
        events.lost();

        assertThat(delivered()).containsExactly("ready 1", "lost");
    }

    @Test
    void aNewTermEndsTheOldOne() {
        events.ready(1);
        events.ready(4);

        assertThat(delivered()).containsExactly("ready 1", "lost", "ready 4");
    }

    @Test
    void reconcileReportsAMissedLoss() {
        events.ready(1);
        events.reconcile(() -> 1);
        events.reconcile(() -> LeadershipEvents.NONE);

        assertThat(delivered()).containsExactly("ready 1", "lost");
    }

    @Test
    void reconcileReportsAMissedElection() {
        events.reconcile(() -> 3);
        events.ready(3);

        assertThat(delivered()).containsExactly("ready 3");
    }

    @Test
    void lateReadyNotificationForALostTermIsIgnored() {
        events.ready(1);
        events.lost();
        events.ready(1);

        assertThat(delivered()).containsExactly("ready 1", "lost");
    }

    private List<String> delivered() {
        for (Runnable task = pool.poll(); task != null; task = pool.poll()) {
            task.run();
        }
        return delivered;
    }
}
