package io.flotilla.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.util.FileSize;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A console appender that does not block the node when its output goes to a hung disk. Unlike with Logback's
 * AsyncAppender, callers normally wait until their line is written, so a halt or a kill loses none. After a write times
 * out, they stop waiting until the queue has drained. Configured in logback-server.xml.
 */
public final class StallTolerantAppender extends ConsoleAppender<ILoggingEvent> {
    static final int QUEUED_LINES_MAX = 10_000;
    private static final long WAIT_MS = 250;
    private static final long FATAL_WAIT_MS = 5_000;

    private final AtomicLong dropped = new AtomicLong();
    private final ThreadPoolExecutor writer = new ThreadPoolExecutor(
            1, // a permanent thread, so that a node that cannot create threads can still log why it halts
            1,
            0,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(QUEUED_LINES_MAX),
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
        CountDownLatch written = new CountDownLatch(1);
        writer.execute(() -> {
            write(line);
            written.countDown();
        });
        boolean fatal = event.getMarkerList() != null && event.getMarkerList().contains(FatalFaultHandler.FATAL);
        long waitMs = fatal ? FATAL_WAIT_MS : WAIT_MS;
        if ((fatal || !stalled) && !Uninterruptibles.awaitUninterruptibly(written, waitMs, TimeUnit.MILLISECONDS)) {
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
