package io.flotilla.server;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.MessageConverter;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.core.pattern.PatternLayoutEncoderBase;
import io.flotilla.broker.request.security.AuditLog;
import io.flotilla.model.error.ErrorText;
import io.flotilla.server.input.ErrorMessages;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A pattern encoder whose {@code %msg} and {@code %ex} escape control and invisible characters, so that client input in
 * a message or an exception cannot forge a log line. The server's and the CLI's Logback configurations use it. It also
 * abbreviates long messages. Thread-safe.
 */
public final class EscapingEncoder extends PatternLayoutEncoderBase<ILoggingEvent> {
    private static final int MESSAGE_CHARS_MAX = 8_000;

    @Override
    public void start() {
        var escaping = new PatternLayout();
        escaping.getInstanceConverterMap().put("msg", EscapedMessage::new);
        escaping.getInstanceConverterMap().put("ex", EscapedStackTrace::new);
        escaping.setContext(getContext());
        escaping.setPattern(getPattern());
        escaping.start();
        this.layout = escaping;
        super.start();
    }

    private static String printable(String message) {
        return ErrorMessages.escape(ErrorText.abbreviate(message, MESSAGE_CHARS_MAX));
    }

    private static final class EscapedMessage extends MessageConverter {
        @Override
        public String convert(ILoggingEvent event) {
            String message = String.valueOf(super.convert(event));
            // The audit log bounds its own values, and must show every grant.
            return AuditLog.LOGGER.equals(event.getLoggerName()) ? ErrorMessages.escape(message) : printable(message);
        }
    }

    private static final class EscapedStackTrace extends ThrowableProxyConverter {
        @Override
        protected String throwableProxyToString(IThrowableProxy throwable) {
            return super.throwableProxyToString(new EscapedThrowable(throwable));
        }
    }

    private record EscapedThrowable(IThrowableProxy throwable) implements IThrowableProxy {
        @Override
        public String getMessage() {
            return printable(String.valueOf(throwable.getMessage()));
        }

        @Override
        public @Nullable IThrowableProxy getCause() {
            return throwable.getCause() == null ? null : new EscapedThrowable(throwable.getCause());
        }

        @Override
        public IThrowableProxy[] getSuppressed() {
            return Stream.ofNullable(throwable.getSuppressed())
                    .flatMap(Stream::of)
                    .map(EscapedThrowable::new)
                    .toArray(IThrowableProxy[]::new);
        }

        @Override
        public String getClassName() {
            return throwable.getClassName();
        }

        @Override
        public StackTraceElementProxy[] getStackTraceElementProxyArray() {
            return throwable.getStackTraceElementProxyArray();
        }

        @Override
        public int getCommonFrames() {
            return throwable.getCommonFrames();
        }

        @Override
        public boolean isCyclic() {
            return throwable.isCyclic();
        }
    }
}
