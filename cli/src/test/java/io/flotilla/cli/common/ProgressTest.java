package io.flotilla.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ProgressTest {
    private final BlockingQueue<String> said = new LinkedBlockingQueue<>();

    @Test
    void currentStepIsPrintedRepeatedly() throws InterruptedException {
        try (Progress progress = new Progress(said::add, "listing groups", 1)) {
            assertThat(said.take()).isEqualTo("still listing groups ...");
            assertThat(said.take()).isEqualTo("still listing groups ...");
            progress.at("describing 300 groups");
            String next = said.take();
            while (next.equals("still listing groups ...")) {
                next = said.take();
            }
            assertThat(next).isEqualTo("still describing 300 groups ...");
        }
    }

    @Test
    void fastCommandPrintsNothing() {
        try (Progress progress = new Progress(said::add, "listing groups")) {
            progress.at("describing 300 groups");
        }
        assertThat(said).isEmpty();
    }
}
