package io.flotilla.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ProgressTest {
    private final BlockingQueue<String> printed = new LinkedBlockingQueue<>();

    @Test
    void currentStepIsPrintedRepeatedly() throws InterruptedException {
        try (Progress progress = new Progress(printed::add, "listing groups", 1)) {
            assertThat(printed.take()).isEqualTo("still listing groups ...");
            assertThat(printed.take()).isEqualTo("still listing groups ...");
            progress.at("describing 300 groups");
            String next = printed.take();
            while (next.equals("still listing groups ...")) {
                next = printed.take();
            }
            assertThat(next).isEqualTo("still describing 300 groups ...");
        }
    }

    @Test
    void fastCommandPrintsNothing() {
        try (Progress progress = new Progress(printed::add, "listing groups")) {
            progress.at("describing 300 groups");
        }
        assertThat(printed).isEmpty();
    }
}
