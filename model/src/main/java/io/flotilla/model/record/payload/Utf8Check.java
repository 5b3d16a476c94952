package io.flotilla.model.record.payload;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/** Checks ranges of one buffer for valid UTF-8, without allocation per range. */
final class Utf8Check {
    private final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    private final CharBuffer scratch = CharBuffer.allocate(64);
    private final ByteBuffer input;

    Utf8Check(ByteBuffer bytes) {
        this.input = bytes.duplicate();
    }

    static boolean isAscii(ByteBuffer bytes, int from, int to) {
        for (int at = from; at < to; at++) {
            if (bytes.get(at) < 0) {
                return false;
            }
        }
        return true;
    }

    boolean isValid(int from, int to) {
        input.limit(to).position(from);
        decoder.reset();
        CoderResult result;
        do {
            result = decoder.decode(input, scratch.clear(), true);
        } while (result.isOverflow());
        return !result.isError();
    }
}
