package io.flotilla.broker.request.api.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.QueueWorker;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShareWorkersTest {
    private final ManualClock clock = new ManualClock();
    private final ShareWorkers workers = new ShareWorkers(clock);

    @Test
    void workerIsForgottenFiveMinutesAfterItsLastRequest() {
        workers.onRequest("jobs", worker("busy", 0));
        workers.onRequest("jobs", worker("gone", 0));
        clock.passMs(299_000);
        workers.onRequest("jobs", worker("busy", 0));
        clock.passMs(1_000);
        assertThat(workers.list("jobs")).containsExactly(worker("busy", 1_000));
    }

    @Test
    void leastRecentWorkerMakesRoom() {
        workers.onRequest("jobs", worker("first", 0));
        workers.onRequest("jobs", worker("second", 0));
        for (int i = 1; i < ShareWorkers.ENTRIES_MAX; i++) {
            workers.onRequest("crowded", worker("w" + i, 0));
        }
        assertThat(workers.list("jobs")).containsExactly(worker("second", 0));
        assertThat(workers.list("crowded")).hasSize(ShareWorkers.LISTED_MAX);
    }

    @Test
    void workerOfSeveralLeadersIsListedOnce() {
        assertThat(ShareWorkers.merge(List.of(worker("a", 9), worker("b", 5), worker("a", 2))))
                .containsExactly(worker("a", 2), worker("b", 5));
    }

    private static QueueWorker worker(String id, long ageMs) {
        return QueueWorker.newBuilder()
                .setClientId(id)
                .setLastRequestAgeMs(ageMs)
                .build();
    }
}
