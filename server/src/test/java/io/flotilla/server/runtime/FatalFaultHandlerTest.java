package io.flotilla.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.channel.ChannelException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FatalFaultHandlerTest {
    @Test
    void eventLoopWithoutDescriptorsIsNoBug() {
        var failure = new IllegalStateException(
                "failed to create a child event loop",
                new ChannelException("timerfd_create() failed: Too many open files"));
        var logger = (Logger) LoggerFactory.getLogger(FatalFaultHandler.class);
        var log = new ListAppender<ILoggingEvent>();
        log.start();
        logger.addAppender(log);
        try {
            new FatalFaultHandler((reason, cause) -> {}, () -> {}).uncaughtException(Thread.currentThread(), failure);
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.contains("ulimit -n is ") && !line.contains("bug"));
    }
}
