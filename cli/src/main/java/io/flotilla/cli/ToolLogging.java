package io.flotilla.cli;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.flotilla.server.EscapingEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Logback's configuration for tools, unless the user has a file. It is code because parsing the same in XML takes a
 * quarter of a command's time. Tools log only warnings; FLOTILLA_LOG_LEVEL=INFO shows the client's activity.
 */
public final class ToolLogging extends ContextAwareBase implements Configurator {
    private static final String LEVEL = "FLOTILLA_LOG_LEVEL";

    @Override
    public ExecutionStatus configure(LoggerContext loggers) {
        if (System.getProperty(ClassicConstants.CONFIG_FILE_PROPERTY) != null
                || ToolLogging.class.getResource("/" + ClassicConstants.AUTOCONFIG_FILE) != null
                || ToolLogging.class.getResource("/" + ClassicConstants.TEST_AUTOCONFIG_FILE) != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        apply(loggers);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    static void apply(LoggerContext loggers) {
        var encoder = new LazyEncoder();
        encoder.setContext(loggers);
        encoder.start();
        var appender = new ConsoleAppender<ILoggingEvent>();
        appender.setContext(loggers);
        appender.setName("STDERR");
        appender.setTarget("System.err");
        appender.setEncoder(encoder);
        appender.start();
        Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.ERROR);
        root.addAppender(appender);
        String level = System.getProperty(LEVEL, System.getenv(LEVEL));
        loggers.getLogger("io.flotilla").setLevel(Level.toLevel(level, Level.WARN));
    }

    /** A pattern loads 250 classes, and most commands log nothing. */
    private static final class LazyEncoder extends EncoderBase<ILoggingEvent> {
        private @Nullable EscapingEncoder encoder;

        @Override
        public synchronized byte[] encode(ILoggingEvent event) {
            if (encoder == null) {
                encoder = new EscapingEncoder();
                encoder.setContext(getContext());
                encoder.setPattern("%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex{0}");
                encoder.start();
            }
            return encoder.encode(event);
        }

        @Override
        public byte[] headerBytes() {
            return new byte[0];
        }

        @Override
        public byte[] footerBytes() {
            return new byte[0];
        }
    }
}
