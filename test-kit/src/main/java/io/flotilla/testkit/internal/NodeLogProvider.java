package io.flotilla.testkit.internal;

import io.flotilla.model.time.SystemClock;
import io.flotilla.server.input.ErrorMessages;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Logs a {@link ClassPathNode} to stderr. It is selected by a system property, because a library such as slf4j-simple
 * would register itself as a service and conflict with the backend of the test's JVM.
 */
public final class NodeLogProvider implements SLF4JServiceProvider {
    private final IMarkerFactory markers = new BasicMarkerFactory();

    @Override
    public ILoggerFactory getLoggerFactory() {
        return StderrLogger::new;
    }

    @Override
    public IMarkerFactory getMarkerFactory() {
        return markers;
    }

    @Override
    public MDCAdapter getMDCAdapter() {
        return new NOPMDCAdapter();
    }

    @Override
    public String getRequestedApiVersion() {
        return "2.0.99";
    }

    @Override
    public void initialize() {}

    /** Uses the levels of logback-server.xml. */
    private static final class StderrLogger extends LegacyAbstractLogger {
        private static final SystemClock CLOCK = new SystemClock();

        StderrLogger(String name) {
            this.name = name;
        }

        @Override
        public boolean isTraceEnabled() {
            return false;
        }

        @Override
        public boolean isDebugEnabled() {
            return false;
        }

        @Override
        public boolean isInfoEnabled() {
            return name.startsWith("io.flotilla.");
        }

        @Override
        public boolean isWarnEnabled() {
            return !name.startsWith("org.apache.ratis.");
        }

        @Override
        public boolean isErrorEnabled() {
            return true;
        }

        @Override
        protected @Nullable String getFullyQualifiedCallerName() {
            return null;
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level,
                @Nullable Marker marker,
                String pattern,
                Object @Nullable [] arguments,
                @Nullable Throwable cause) {
            System.err.print(String.format(
                    "%s %-5s %s - %s%n%s",
                    Instant.ofEpochMilli(CLOCK.wallMs()),
                    level,
                    name.substring(name.lastIndexOf('.') + 1),
                    ErrorMessages.escape(String.valueOf(MessageFormatter.basicArrayFormat(pattern, arguments))),
                    cause == null ? "" : escapedStackTrace(cause)));
        }

        /** Throwable prints each message and each frame with one call, after tabs for indentation. */
        private static String escapedStackTrace(Throwable cause) {
            var trace = new StringWriter();
            cause.printStackTrace(new PrintWriter(trace) {
                @Override
                public void println(Object line) {
                    super.println(ErrorMessages.escape(line.toString().replace("\t", "    ")));
                }
            });
            return trace.toString();
        }
    }
}
