package io.flotilla.chaos.history;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Follows a history that another process is writing. Not thread-safe. */
public final class HistoryTail implements AutoCloseable {
    private final InputStream in;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    public HistoryTail(Path file) throws IOException {
        this.in = Files.newInputStream(file);
    }

    /** Returns the operations whose lines were completed since the last call. */
    public List<Op> poll() throws IOException {
        List<Op> ops = new ArrayList<>();
        for (byte next : in.readAllBytes()) {
            if (next == '\n') {
                ops.add(OpLines.parse(line.toString(StandardCharsets.UTF_8)));
                line.reset();
            } else {
                line.write(next);
            }
        }
        return ops;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
