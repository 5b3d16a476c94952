package io.flotilla.cli.console;

import io.flotilla.cli.common.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream into lines without decoding it. As in Kafka's console producer, LF, CRLF and CR end a line. A leading
 * UTF-8 byte order mark is dropped. Not thread-safe; does not close the stream.
 */
final class LineReader {
    private static final byte[] BOM = "\uFEFF".getBytes(StandardCharsets.UTF_8);

    private final InputStream in;
    private final int maxLineBytes;
    private final byte[] buffer = new byte[64 * 1024];
    private int position;
    private int limit;
    private boolean afterCarriageReturn;
    private long lineNumber;
    private long reads;

    LineReader(InputStream in, int maxLineBytes) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
    }

    /** The next line without its terminator, or null at the end. Never waits for input beyond the terminator. */
    byte @Nullable [] next() throws IOException, CommandFailure {
        lineNumber++;
        if (afterCarriageReturn && fill() && buffer[position] == '\n') {
            position++;
        }
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (fill()) {
            int start = position;
            while (position < limit && buffer[position] != '\n' && buffer[position] != '\r') {
                position++;
            }
            line.write(buffer, start, position - start);
            if (line.size() > maxLineBytes) {
                throw new CommandFailure("line " + lineNumber + " is longer than max.request.size=" + maxLineBytes
                        + " bytes; split it, or raise the limit with --producer-property");
            }
            if (position < limit) {
                afterCarriageReturn = buffer[position++] == '\r';
                return withoutBom(line.toByteArray());
            }
        }
        byte[] last = withoutBom(line.toByteArray());
        return last.length == 0 ? null : last;
    }

    /** The number of the line last returned, counted from 1. */
    long lineNumber() {
        return lineNumber;
    }

    /**
     * Counts the reads of the stream. While it stays the same, every line comes from input that has already arrived.
     */
    long reads() {
        return reads;
    }

    private boolean fill() throws IOException {
        if (position == limit) {
            position = 0;
            limit = in.read(buffer);
            reads++;
        }
        return limit > 0;
    }

    private byte[] withoutBom(byte[] line) {
        boolean bom = lineNumber == 1 && Arrays.equals(Arrays.copyOf(line, BOM.length), BOM);
        return bom ? Arrays.copyOfRange(line, BOM.length, line.length) : line;
    }
}
