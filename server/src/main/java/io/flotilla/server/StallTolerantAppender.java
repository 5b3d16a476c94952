package io.flotilla.server;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.util.FileSize;
import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.broker.request.security.AuditLog;
import io.flotilla.server.runtime.FatalFaultHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.LoggerFactory;

/**
 * A console appender that writes on its own thread, so that no loop waits for the output. Callers wait only for the
 * reason of a halt, and for audit records, which a kill must not lose. After such a write times out, audit records are
 * not awaited until the queue has drained. Configured in logback-server.xml.
 */
public final class StallTolerantAppender extends ConsoleAppender<ILoggingEvent> {
    static final int QUEUED_LINES_MAX = 10_000;
    /** Further room in the queue for audit records and the reason of a halt. */
    private static final int RESERVED_LINES = 1_000;

    private static final long WAIT_MS = 250;
    private static final long FATAL_WAIT_MS = 5_000;

    private final AtomicLong dropped = new AtomicLong();
    private final ThreadPoolExecutor writer = new ThreadPoolExecutor(
            1, // a permanent thread, so that a node that cannot create threads can still log why it halts
            1,
            0,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(QUEUED_LINES_MAX + RESERVED_LINES),
            task -> {
                Thread thread = new Thread(task, "log-writer");
                thread.setDaemon(true);
                return thread;
            },
            (task, executor) -> dropped.incrementAndGet());
    private volatile boolean stalled;

    private String file = "";
    private FileSize maxFileSize = FileSize.valueOf("64MB");

    /** Writes to this file, with rotation, instead of to standard output. Empty means standard output. */
    public void setFile(String file) {
        this.file = file;
    }

    public void setMaxFileSize(FileSize maxFileSize) {
        this.maxFileSize = maxFileSize;
    }

    @Override
    public void start() {
        super.start();
        if (!file.isEmpty()) {
            try {
                setOutputStream(new RollingLogFile(getContext(), file, maxFileSize));
            } catch (IOException e) {
                addError("Logging to standard output: " + e.getMessage());
            }
        }
    }

    @Override
    protected void subAppend(ILoggingEvent event) {
        byte[] line = getEncoder().encode(event);
        boolean audit = AuditLog.LOGGER.equals(event.getLoggerName());
        if (event.getMarkerList() != null && event.getMarkerList().contains(FatalFaultHandler.FATAL)) {
            writeAndWait(line, FATAL_WAIT_MS);
        } else if (audit && !stalled) {
            writeAndWait(line, WAIT_MS);
        } else if (audit || writer.getQueue().size() < QUEUED_LINES_MAX) {
            writer.execute(() -> write(line));
        } else {
            dropped.incrementAndGet();
        }
    }

    /** Waits for the queued lines of every such appender. Call before the process exits. */
    static void flushAll() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLoggerList()
                    .forEach(logger -> logger.iteratorForAppenders().forEachRemaining(each -> {
                        if (each instanceof StallTolerantAppender appender) {
                            appender.flush();
                        }
                    }));
        }
    }

    private void flush() {
        for (var filter : getCopyOfAttachedFiltersList()) {
            if (filter instanceof RepeatedLineFilter repeated) {
                repeated.endInterval();
            }
        }
        writeAndWait(new byte[0], FATAL_WAIT_MS);
    }

    private void writeAndWait(byte[] line, long waitMs) {
        CountDownLatch written = new CountDownLatch(1);
        writer.execute(() -> {
            write(line);
            written.countDown();
        });
        if (!Uninterruptibles.awaitUninterruptibly(written, waitMs, TimeUnit.MILLISECONDS)) {
            stalled = true;
            writer.execute(() -> write(new byte[0])); // clears the flag if the line was written just now
        }
    }

    private void write(byte[] line) {
        try {
            OutputStream out = getOutputStream();
            if (out == null) {
                return; // stopped
            }
            out.write(line);
            out.flush();
            if (writer.getQueue().isEmpty()) {
                stalled = false;
                long lost = dropped.getAndSet(0);
                if (lost > 0) {
                    out.write(("Dropped " + lost + " log lines while the output was stalled\n")
                            .getBytes(StandardCharsets.UTF_8));
                }
            }
        } catch (IOException e) {
            addError("Writing a log line failed", e);
        }
    }
}
