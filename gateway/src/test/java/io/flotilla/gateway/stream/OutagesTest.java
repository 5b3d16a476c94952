package io.flotilla.gateway.stream;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class OutagesTest {
    private final Outages<Integer> outages = new Outages<>();

    @Test
    void brokerIsUnreachableThirtySecondsAfterItsFirstFailedRequestWasSent() {
        assertThat(timeOut(0, 25)).isEmpty();
        assertThat(timeOut(25, 30)).containsExactly(2);
    }

    @Test
    void responseEndsTheOutage() {
        timeOut(0, 25);
        outages.onResponse(2);
        assertThat(timeOut(25, 50)).isEmpty();
    }

    @Test
    void outageExpiresOnceTheBrokerIsNoLongerAsked() {
        timeOut(0, 30);
        assertThat(outages.unreachable(SECONDS.toNanos(46))).isEmpty();
    }

    /** Requests to broker 2 each time out after 5 s. Returns the unreachable brokers at the end. */
    private List<Integer> timeOut(int fromSecond, int toSecond) {
        for (long second = fromSecond; second < toSecond; second += 5) {
            outages.onFailure(2, SECONDS.toNanos(second), SECONDS.toNanos(second + 5));
        }
        return outages.unreachable(SECONDS.toNanos(toSecond));
    }
}
