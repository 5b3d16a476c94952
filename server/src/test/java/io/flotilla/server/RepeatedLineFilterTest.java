package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepeatedLineFilterTest {
    private final Logger log = new LoggerContext().getLogger("partitions");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final RepeatedLineFilter filter = new RepeatedLineFilter();

    RepeatedLineFilterTest() {
        filter.setContext(log.getLoggerContext());
        lines.addFilter(filter);
        lines.start();
        log.addAppender(lines);
        log.setLevel(Level.INFO);
    }

    @Test
    void linesPastTheLimitAreCountedAndDisplaceNoOthers() {
        IntStream.range(0, 5_000).forEach(i -> log.info("Deleted {}", i));
        log.info("Elected {}", 1);
        filter.endInterval();
        log.info("Deleted {}", 7);

        assertThat(lines.list)
                .hasSize(RepeatedLineFilter.INFO_LINES_MAX + 3)
                .extracting(ILoggingEvent::getFormattedMessage)
                .endsWith("Elected 1", "Suppressed 4900 more lines like \"Deleted {}\"", "Deleted 7");
    }

    @Test
    void errorsHaveAHigherLimit() {
        IntStream.range(0, 5_000).forEach(i -> log.error("{} is offline", i));

        assertThat(lines.list).hasSize(RepeatedLineFilter.WARNING_LINES_MAX);
    }

    @Test
    void preformattedLinesAndDebugLoggersAreNotLimited() {
        IntStream.range(0, 500).forEach(i -> log.info("an audit record"));
        log.setLevel(Level.DEBUG);
        IntStream.range(0, 500).forEach(i -> log.info("Deleted {}", i));

        assertThat(lines.list).hasSize(1_000);
    }
}
