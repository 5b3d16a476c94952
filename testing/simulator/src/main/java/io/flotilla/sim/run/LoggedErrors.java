package io.flotilla.sim.run;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Captures the errors that the product logs, so that a caught and logged exception still fails a seed. Errors are
 * captured per thread, so parallel simulations do not see each other's.
 */
final class LoggedErrors extends AppenderBase<ILoggingEvent> {
    private static final String OURS = "io.flotilla";
    private static final ThreadLocal<Queue<Line>> CAPTURED = new ThreadLocal<>();

    /**
     * One logged error.
     *
     * @param part the simple name of the logger
     */
    record Line(String part, String text) {}

    static {
        if (LoggerFactory.getLogger(OURS) instanceof Logger logger) {
            LoggedErrors lines = new LoggedErrors();
            lines.setContext(logger.getLoggerContext());
            lines.start();
            if (logger.getEffectiveLevel().isGreaterOrEqual(Level.ERROR)) {
                logger.setLevel(Level.ERROR);
                logger.setAdditive(false); // logging was off, so keep the errors off the console
            }
            logger.addAppender(lines);
        }
    }

    private LoggedErrors() {}

    /** Collects the errors that this thread logs from now on. */
    static Queue<Line> capture() {
        Queue<Line> lines = new ArrayDeque<>();
        CAPTURED.set(lines);
        return lines;
    }

    @Override
    protected void append(ILoggingEvent event) {
        @Nullable Queue<Line> lines = CAPTURED.get();
        if (lines != null && event.getLevel().isGreaterOrEqual(Level.ERROR)) {
            String name = event.getLoggerName();
            @Nullable IThrowableProxy cause = event.getThrowableProxy();
            lines.add(new Line(
                    name.substring(name.lastIndexOf('.') + 1),
                    event.getFormattedMessage()
                            + (cause == null ? "" : " (" + cause.getClassName() + ": " + cause.getMessage() + ")")));
        }
    }
}
