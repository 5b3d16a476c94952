package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Matches a LIKE pattern without backtracking, by the Shift-And algorithm (Baeza-Yates and Gonnet, 1992). A
 * <em>symbol</em> is a literal byte of the pattern or a {@code _}. Bit i of the state is set if the bytes so far match
 * the first i symbols, so each byte of the text costs one step per 64 symbols. Immutable.
 */
final class LikePattern {
    static final int NO_ESCAPE = -1;

    private static final int ANY_CHARACTER = -1;

    private final int symbols;
    private final int words;

    /** For each byte value, from {@code value * words}: the bits that the byte can set by matching their symbol. */
    private final long[] advances;

    /** The bits of the symbols that a {@code %} follows, which stay set whatever the byte is. */
    private final long[] keptByAnyByte;

    /** Those, and the bits of each {@code _}, which stay set until its UTF-8 sequence ends. */
    private final long[] keptByContinuation;

    /** @throws IllegalArgumentException if the pattern ends with its escape character */
    LikePattern(String pattern, int escape) {
        List<Integer> parsed = new ArrayList<>();
        List<Integer> percents = new ArrayList<>();
        boolean escaped = false;
        for (int character : pattern.codePoints().toArray()) {
            if (!escaped && character == escape) {
                escaped = true;
                continue;
            } else if (!escaped && character == '%') {
                percents.add(parsed.size());
            } else if (!escaped && character == '_') {
                parsed.add(ANY_CHARACTER);
            } else {
                for (byte value : Character.toString(character).getBytes(StandardCharsets.UTF_8)) {
                    parsed.add(Byte.toUnsignedInt(value));
                }
            }
            escaped = false;
        }
        if (escaped) {
            throw new IllegalArgumentException("the pattern ends with its escape character; write that twice");
        }
        symbols = parsed.size();
        words = symbols / Long.SIZE + 1;
        advances = new long[256 * words];
        keptByAnyByte = new long[words];
        percents.forEach(bit -> set(keptByAnyByte, 0, bit));
        keptByContinuation = keptByAnyByte.clone();
        for (int bit = 1; bit <= symbols; bit++) {
            addSymbol(bit, parsed.get(bit - 1));
        }
    }

    private void addSymbol(int bit, int symbol) {
        if (symbol != ANY_CHARACTER) {
            set(advances, symbol * words, bit);
            return;
        }
        set(keptByContinuation, 0, bit);
        for (int value = 0; value < 256; value++) {
            if (!isContinuation(value)) {
                set(advances, value * words, bit);
            }
        }
    }

    boolean matches(ByteBuffer text) {
        var state = new long[words];
        state[0] = 1;
        boolean endsWithPercent = isSet(keptByAnyByte, symbols);
        for (int at = text.position(); at < text.limit(); at++) {
            int value = Byte.toUnsignedInt(text.get(at));
            long[] kept = isContinuation(value) ? keptByContinuation : keptByAnyByte;
            long carry = 0;
            long alive = 0;
            for (int word = 0; word < words; word++) {
                long before = state[word];
                state[word] = (((before << 1) | carry) & advances[value * words + word]) | (before & kept[word]);
                carry = before >>> (Long.SIZE - 1);
                alive |= state[word];
            }
            if (alive == 0 || (endsWithPercent && isSet(state, symbols))) {
                break;
            }
        }
        return isSet(state, symbols);
    }

    private static boolean isContinuation(int value) {
        return (value & 0xC0) == 0x80;
    }

    private static void set(long[] bits, int firstWord, int bit) {
        bits[firstWord + bit / Long.SIZE] |= 1L << (bit % Long.SIZE);
    }

    private static boolean isSet(long[] bits, int bit) {
        return (bits[bit / Long.SIZE] & (1L << (bit % Long.SIZE))) != 0;
    }
}
