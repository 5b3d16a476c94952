package io.flotilla.client.internal.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FetchSizeTest {
    private final FetchSize size = new FetchSize();

    @Test
    void growsWhileADistantBrokerKeepsTheApplicationWaiting() {
        assertThat(sizesAfter(true, 60, 80, 110, 170, 290)).containsExactly(2L, 4L, 8L, 16L, 16L);
    }

    @Test
    void staysSmallForASlowApplication() {
        assertThat(sizesAfter(false, 60, 60)).containsExactly(1L, 1L);
    }

    @Test
    void staysSmallOnceTheBrokerHasProvedNear() {
        assertThat(sizesAfter(true, 60, 2, 60)).containsExactly(2L, 1L, 1L);
    }

    @Test
    void shrinksOnASlowLink() {
        assertThat(sizesAfter(true, 300, 600, 900)).containsExactly(2L, 2L, 1L);
    }

    @Test
    void startsAgainAtAnotherBroker() {
        size.onResponse(2, 0, true);
        assertThat(sizesAfter(true, 60)).containsExactly(2L);
    }

    private List<Long> sizesAfter(boolean starved, int... tookMs) {
        List<Long> sizes = new ArrayList<>();
        for (int ms : tookMs) {
            size.onResponse(1, TimeUnit.MILLISECONDS.toNanos(ms), starved);
            sizes.add(size.bytes(1));
        }
        return sizes;
    }
}
