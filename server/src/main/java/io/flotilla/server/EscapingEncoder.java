package io.flotilla.server;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.MessageConverter;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.core.pattern.PatternLayoutEncoderBase;
import io.flotilla.server.input.ErrorMessages;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A pattern encoder whose {@code %msg} and {@code %ex} escape control and invisible characters, so that client input in
 * a message or an exception cannot forge a log line. The server's and the CLI's Logback configurations use it.
 * Thread-safe.
 */
public final class EscapingEncoder extends PatternLayoutEncoderBase<ILoggingEvent> {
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

    private static final class EscapedMessage extends MessageConverter {
        @Override
        public String convert(ILoggingEvent event) {
            return ErrorMessages.escape(String.valueOf(super.convert(event)));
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
            return ErrorMessages.escape(String.valueOf(throwable.getMessage()));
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
