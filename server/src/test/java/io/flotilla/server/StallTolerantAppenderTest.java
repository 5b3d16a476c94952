package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.encoder.EchoEncoder;
import io.flotilla.broker.request.security.AuditLog;
import io.flotilla.server.runtime.FatalFaultHandler;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Tag("system")
class StallTolerantAppenderTest {
    @Test
    void onlyAnAuditRecordMakesItsCallerWait() {
        var thaw = new CompletableFuture<Boolean>();
        var appender = new StallTolerantAppender();
        appender.setContext(new LoggerContext());
        appender.setEncoder(new EchoEncoder<>());
        appender.start();
        appender.setOutputStream(new ByteArrayOutputStream() {
            @Override
            public void write(byte[] line) {
                thaw.join();
            }
        });

        assertThat(waitsToLog(appender, "io.flotilla.broker")).isZero();
        assertThat(waitsToLog(appender, AuditLog.LOGGER)).isPositive();
        thaw.complete(true);
    }

    private static long waitsToLog(StallTolerantAppender appender, String logger) {
        var event = new LoggingEvent();
        event.setLoggerName(logger);
        var threads = ManagementFactory.getThreadMXBean();
        long id = Thread.currentThread().threadId();
        long before = threads.getThreadInfo(id).getWaitedCount();
        appender.doAppend(event);
        return threads.getThreadInfo(id).getWaitedCount() - before;
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aHungOutputBlocksNoCallerAndGetsTheQueuedLinesLater() {
        CompletableFuture<Boolean> thaw = new CompletableFuture<>();
        CompletableFuture<String> output = new CompletableFuture<>();
        StallTolerantAppender appender = new StallTolerantAppender();
        appender.setContext(new LoggerContext());
        appender.setEncoder(new EchoEncoder<>());
        appender.start();
        appender.setOutputStream(new ByteArrayOutputStream() {
            @Override
            public void write(byte[] line) {
                thaw.join();
                writeBytes(line);
                if (new String(line, StandardCharsets.UTF_8).startsWith("Dropped")) {
                    output.complete(toString(StandardCharsets.UTF_8));
                }
            }
        });

        for (int i = 0; i < 2 * StallTolerantAppender.QUEUED_LINES_MAX; i++) {
            LoggingEvent event = new LoggingEvent();
            event.setMessage("line " + i + ";");
            appender.doAppend(event);
        }
        for (String message : List.of("awaited audit record", "later audit record")) {
            LoggingEvent event = new LoggingEvent();
            event.setLoggerName(AuditLog.LOGGER);
            event.setMessage(message);
            appender.doAppend(event);
        }
        thaw.complete(true);

        assertThat(output.join())
                .containsSubsequence("line 0;", "line 9000;", "awaited audit", "later audit", "Dropped")
                .doesNotContain("line 11000;");
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aFatalFaultHaltsOnlyAfterItsLogLineIsWritten() {
        CompletableFuture<Boolean> thaw = new CompletableFuture<>();
        ByteArrayOutputStream output = new ByteArrayOutputStream() {
            @Override
            public void write(byte[] line) {
                thaw.join();
                writeBytes(line);
            }
        };
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        StallTolerantAppender appender = new StallTolerantAppender();
        appender.setContext(root.getLoggerContext());
        appender.setEncoder(new EchoEncoder<>());
        appender.start();
        appender.setOutputStream(output);
        CompletableFuture<String> atHalt = new CompletableFuture<>();
        FatalFaultHandler handler = new FatalFaultHandler(
                (reason, cause) -> atHalt.complete(output.toString(StandardCharsets.UTF_8)), () -> {});
        Thread failing = new Thread(() -> handler.stop("the log failed"));

        root.addAppender(appender);
        try {
            root.error("This line stalls the output");
            for (int i = 0; i < 2 * StallTolerantAppender.QUEUED_LINES_MAX; i++) {
                appender.doAppend(new LoggingEvent());
            }
            failing.start();
            while (failing.isAlive() && failing.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            thaw.complete(true);

            assertThat(atHalt.join()).contains("the log failed");
        } finally {
            root.detachAppender(appender);
        }
    }

    @Test
    void suppressedLinesAreCountedBeforeTheProcessExits() {
        var log = (Logger) LoggerFactory.getLogger("exiting");
        var filter = new RepeatedLineFilter();
        filter.setContext(log.getLoggerContext());
        var output = new ByteArrayOutputStream();
        var appender = new StallTolerantAppender();
        appender.setContext(log.getLoggerContext());
        appender.setEncoder(new EchoEncoder<>());
        appender.addFilter(filter);
        appender.start();
        appender.setOutputStream(output);
        log.setLevel(Level.INFO);
        log.setAdditive(false);
        log.addAppender(appender);
        for (int i = 0; i < RepeatedLineFilter.INFO_LINES_MAX + 7; i++) {
            log.info("Closed {}", i);
        }

        StallTolerantAppender.flushAll();
        log.detachAppender(appender);

        assertThat(output.toString(StandardCharsets.UTF_8)).contains("Suppressed 7 more lines");
    }
}
