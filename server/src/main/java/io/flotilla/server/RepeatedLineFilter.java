package io.flotilla.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the lines of one format string per interval, and then logs how many it dropped. An event that affects every
 * partition would otherwise fill the appender's queue and displace unrelated lines. Loggers at DEBUG are not limited.
 * Thread-safe; configured in logback-server.xml.
 */
public final class RepeatedLineFilter extends Filter<ILoggingEvent> {
    static final int INFO_LINES_MAX = 100;
    static final int WARNING_LINES_MAX = 1_000;
    private static final int INTERVAL_SECONDS = 10;

    /** Bounds the counters if a caller builds its format strings at run time. */
    private static final int KINDS_MAX = 1_000;

    private record Kind(Logger logger, Level level, String format) {
        int linesMax() {
            return level.isGreaterOrEqual(Level.WARN) ? WARNING_LINES_MAX : INFO_LINES_MAX;
        }
    }

    /** Guarded by this. */
    private Map<Kind, Integer> counts = new HashMap<>();

    @Override
    public void start() {
        super.start();
        getContext()
                .addScheduledFuture(getContext()
                        .getScheduledExecutorService()
                        .scheduleWithFixedDelay(
                                this::endInterval, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS));
    }

    @Override
    public FilterReply decide(ILoggingEvent event) {
        Logger logger = ((LoggerContext) getContext()).getLogger(event.getLoggerName());
        return event.getArgumentArray() == null
                        || logger.isDebugEnabled()
                        || admit(new Kind(logger, event.getLevel(), event.getMessage()))
                ? FilterReply.NEUTRAL
                : FilterReply.DENY;
    }

    private synchronized boolean admit(Kind kind) {
        return (counts.size() >= KINDS_MAX && !counts.containsKey(kind))
                || counts.merge(kind, 1, Integer::sum) <= kind.linesMax();
    }

    void endInterval() {
        Map<Kind, Integer> ended;
        synchronized (this) {
            ended = counts;
            counts = new HashMap<>();
        }
        ended.forEach((kind, count) -> {
            if (count > kind.linesMax()) {
                kind.logger()
                        .atLevel(org.slf4j.event.Level.valueOf(kind.level().toString()))
                        .log("Suppressed {} more lines like \"{}\"", count - kind.linesMax(), kind.format());
            }
        });
    }
}
