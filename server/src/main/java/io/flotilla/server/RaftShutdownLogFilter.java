package io.flotilla.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the error that Ratis logs when another voter calls this one while it is closing. That happens on every graceful
 * shutdown, because Ratis closes its port last. Configured in logback-server.xml.
 */
public final class RaftShutdownLogFilter extends Filter<ILoggingEvent> {
    private static final String NOT_READY = "org.apache.ratis.protocol.exceptions.ServerNotReadyException";
    private static final String CLOSING = "current state is CLOS";

    @Override
    public FilterReply decide(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        return thrown != null
                        && thrown.getClassName().equals(NOT_READY)
                        && String.valueOf(thrown.getMessage()).contains(CLOSING)
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
