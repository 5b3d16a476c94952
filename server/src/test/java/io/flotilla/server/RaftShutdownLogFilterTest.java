package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;

class RaftShutdownLogFilterTest {
    private static final String NOT_READY = "org.apache.ratis.protocol.exceptions.ServerNotReadyException";

    @Test
    void errorForCallToClosingVoterIsDropped() throws Exception {
        assertThat(decision(notReady("3@group-1 is not in [STARTING, RUNNING]: current state is CLOSING")))
                .isEqualTo(FilterReply.DENY);
        assertThat(decision(notReady("3@group-1 is not in [STARTING, RUNNING]: current state is CLOSED")))
                .isEqualTo(FilterReply.DENY);
    }

    @Test
    void otherRatisErrorsAreLogged() throws Exception {
        assertThat(decision(notReady("3@group-1 is not in [RUNNING]: current state is EXCEPTION")))
                .isEqualTo(FilterReply.NEUTRAL);
        assertThat(decision(new IllegalStateException("current state is CLOSING")))
                .isEqualTo(FilterReply.NEUTRAL);
        assertThat(decision(null)).isEqualTo(FilterReply.NEUTRAL);
    }

    /** Instantiates Ratis's own class by name, so that the test fails if a later version renames it. */
    private static Throwable notReady(String message) throws Exception {
        return (Throwable) Class.forName(NOT_READY).getConstructor(String.class).newInstance(message);
    }

    private static FilterReply decision(Throwable thrown) {
        LoggerContext context = new LoggerContext();
        return new RaftShutdownLogFilter()
                .decide(new LoggingEvent(
                        "", context.getLogger("ratis"), Level.ERROR, "Failed appendEntries*", thrown, null));
    }
}
