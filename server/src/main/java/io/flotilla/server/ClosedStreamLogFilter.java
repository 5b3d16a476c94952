package io.flotilla.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the warning and stack trace that gRPC logs for each response that was still queued when its client
 * disconnected. Configured in logback-server.xml.
 */
public final class ClosedStreamLogFilter extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
        IThrowableProxy thrown = event.getThrowableProxy();
        return thrown != null && "Stream closed before write could take place".equals(thrown.getMessage())
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
