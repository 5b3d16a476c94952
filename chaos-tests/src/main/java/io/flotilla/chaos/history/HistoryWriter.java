package io.flotilla.chaos.history;

import io.flotilla.chaos.history.Op.Act;
import io.flotilla.model.time.Clock;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Appends operations to a file in time order. Thread-safe. The caller closes it. */
public final class HistoryWriter implements AutoCloseable {
    private final Clock clock;
    private final BufferedWriter out;
    private long next;

    public HistoryWriter(Path file, Clock clock) throws IOException {
        this.clock = clock;
        this.out = Files.newBufferedWriter(file);
    }

    /**
     * Records the invocation or completion of an operation at the current time.
     *
     * @throws UncheckedIOException if the write fails, because an incomplete history cannot be checked
     */
    public synchronized void write(int process, OpType type, Act f, List<? extends Mop> mops) {
        try {
            out.write(OpLines.line(new Op(next, process, type, f, List.copyOf(mops), clock.nanos())));
            out.newLine();
            next++;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Flushes to the operating system, so that the operations survive a kill of this process.
     *
     * @throws UncheckedIOException if the write fails
     */
    public synchronized void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        out.close();
    }
}
