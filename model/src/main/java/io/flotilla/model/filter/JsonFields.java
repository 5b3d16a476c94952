package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds fields in a JSON object (RFC 8259) in one pass, without recursion. It copies only names and wanted strings that
 * have escapes. Each call has an instance of its own.
 */
final class JsonFields {
    /** A value that is nested deeper has no fields. */
    static final int DEPTH_MAX = 1_000;

    private static final ByteBuffer CONTAINER = ByteBuffer.allocate(0);
    private static final String BYTE_ORDER_MARK = "\u00EF\u00BB\u00BF";
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final String REPLACEMENT_CHARACTER = "\uFFFD";
    private static final int END = -1;

    private final ByteBuffer json;
    private final @Nullable ByteBuffer[] found;
    private int at;

    /** The number of open objects and arrays. */
    private int depth;

    /** By depth, whether the open container is an array. */
    private final BitSet arrays = new BitSet();

    /** The innermost open container that the filter names, and its depth. */
    private Field parent;

    private int parentDepth = 1;

    /** By operand, how many elements of an open array have begun. */
    private final int[] elements;

    /** Whether the last string has an escape. */
    private boolean hasEscape;

    /** A wanted field, and those below it by name. */
    static final class Field {
        private final int operand;
        private final Field parent;
        private final Map<ByteBuffer, Field> children = new LinkedHashMap<>();

        Field(int operand, @Nullable Field parent) {
            this.operand = operand;
            this.parent = parent == null ? this : parent;
        }

        int operand() {
            return operand;
        }

        Map<ByteBuffer, Field> children() {
            return children;
        }
    }

    private JsonFields(ByteBuffer json, Field root, @Nullable ByteBuffer[] found) {
        this.json = json;
        this.found = found;
        this.elements = new int[found.length];
        this.parent = root;
        this.at = json.position();
    }

    /**
     * Sets the text of each field below the root, by operand: the content of a string, a number or boolean as it is
     * written, or a marker for {@link #isContainer}. Sets none unless the whole value is valid.
     */
    static void read(@Nullable ByteBuffer json, Field root, @Nullable ByteBuffer[] found) {
        if (json != null) {
            var reader = new JsonFields(json, root, found);
            reader.accept(BYTE_ORDER_MARK);
            if (!(reader.acceptToken('{') && reader.members() && reader.nextToken() == END)) {
                reader.clearBelow(root);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // the marker equals an empty string
    static boolean isContainer(@Nullable ByteBuffer text) {
        return text == CONTAINER;
    }

    private void clearBelow(Field field) {
        for (Field child : field.children().values()) {
            if (isContainer(found[child.operand()])) {
                clearBelow(child);
            }
            found[child.operand()] = null;
        }
    }

    /**
     * Consumes the rest of the outermost object. This and the following methods return whether what they consume is
     * valid.
     */
    private boolean members() {
        depth = 1;
        boolean isFirst = true;
        while (depth > 0) {
            int before = depth;
            boolean inArray = arrays.get(depth);
            if (acceptToken(inArray ? ']' : '}')) {
                close();
            } else if (!(isFirst || accept(',')) || !(inArray ? element() : member())) {
                return false;
            }
            isFirst = depth > before;
        }
        return true;
    }

    private void close() {
        if (depth == parentDepth) {
            parent = parent.parent;
            parentDepth--;
        }
        depth--;
    }

    /** An element's name is its index, as in a JSON Pointer (RFC 6901). */
    private boolean element() {
        boolean isNamed = depth == parentDepth && !parent.children().isEmpty();
        return value(
                isNamed ? parent.children().get(Operands.utf8(Integer.toString(elements[parent.operand()]++))) : null);
    }

    private boolean member() {
        int start = nextToken() == '"' ? at : END;
        if (start == END || !string()) {
            return false;
        }
        Field field = depth == parentDepth ? parent.children().get(content(start)) : null;
        return acceptToken(':') && value(field);
    }

    /** Of an object or array, consumes only the opening bracket. */
    private boolean value(@Nullable Field field) {
        int first = nextToken();
        int start = at;
        if (field != null && isContainer(found[field.operand()])) {
            clearBelow(field); // the last of several equal names counts
        }
        if (first == '{' || first == '[') {
            at++;
            depth++;
            arrays.set(depth, first == '[');
            if (field != null) {
                found[field.operand()] = CONTAINER;
                elements[field.operand()] = 0;
                parent = field;
                parentDepth = depth;
            }
            return depth <= DEPTH_MAX;
        }
        boolean valid = switch (first) {
            case '"' -> string();
            case 't' -> accept("true");
            case 'f' -> accept("false");
            case 'n' -> accept("null");
            default -> number();
        };
        if (valid && field != null) {
            found[field.operand()] =
                    first == 'n' ? null : first == '"' ? content(start) : json.slice(start, at - start);
        }
        return valid;
    }

    private boolean number() {
        accept('-');
        if (!(accept('0') || digits()) || (accept('.') && !digits())) {
            return false;
        } else if (accept('e') || accept('E')) {
            at += peek() == '+' || peek() == '-' ? 1 : 0;
            return digits();
        }
        return true;
    }

    private boolean digits() {
        int start = at;
        while (peek() >= '0' && peek() <= '9') {
            at++;
        }
        return at > start;
    }

    private boolean string() {
        hasEscape = false;
        at++;
        for (int next = peek(); next != '"'; next = peek()) {
            if (next < ' ') {
                return false;
            }
            at++;
            if (next == '\\') {
                hasEscape = true;
                boolean unicode = accept('u');
                if (unicode ? codeUnit(at) < 0 : ESCAPES.indexOf(peek()) < 0) {
                    return false;
                }
                at += unicode ? 4 : 1;
            }
        }
        at++;
        return true;
    }

    /** The content of the string that has just been consumed, whose quote is at {@code start}. */
    private ByteBuffer content(int start) {
        int end = at - 1;
        if (!hasEscape) {
            return json.slice(start + 1, end - start - 1);
        }
        ByteBuffer text = ByteBuffer.allocate(end - start);
        for (int from = start + 1; from < end; ) {
            if (json.get(from) != '\\') {
                text.put(json.get(from++));
            } else if (json.get(from + 1) != 'u') {
                text.put((byte) ESCAPED.charAt(ESCAPES.indexOf(json.get(from + 1))));
                from += 2;
            } else {
                var units = new StringBuilder().append((char) codeUnit(from + 2));
                from += 6;
                if (Character.isHighSurrogate(units.charAt(0))
                        && json.get(from) == '\\'
                        && json.get(from + 1) == 'u'
                        && Character.isLowSurrogate((char) codeUnit(from + 2))) {
                    units.append((char) codeUnit(from + 2));
                    from += 6;
                }
                boolean isUnpaired = units.length() == 1 && Character.isSurrogate(units.charAt(0));
                text.put((isUnpaired ? REPLACEMENT_CHARACTER : units.toString()).getBytes(StandardCharsets.UTF_8));
            }
        }
        return text.flip();
    }

    /** The value of four hexadecimal digits, or -1. */
    private int codeUnit(int from) {
        int unit = 0;
        for (int i = from; i < from + 4; i++) {
            if (i >= json.limit() || !HexFormat.isHexDigit(json.get(i) & 0xFF)) {
                return -1;
            }
            unit = unit * 16 + HexFormat.fromHexDigit(json.get(i));
        }
        return unit;
    }

    private boolean acceptToken(char token) {
        nextToken();
        return accept(token);
    }

    /** Skips white space, and returns the next byte without consuming it. */
    private int nextToken() {
        int next = peek();
        while (next == ' ' || next == '\n' || next == '\r' || next == '\t') {
            at++;
            next = peek();
        }
        return next;
    }

    private boolean accept(String bytes) {
        int start = at;
        for (int i = 0; i < bytes.length(); i++) {
            if (!accept(bytes.charAt(i))) {
                at = start;
                return false;
            }
        }
        return true;
    }

    private boolean accept(char value) {
        boolean accepted = peek() == value;
        at += accepted ? 1 : 0;
        return accepted;
    }

    private int peek() {
        return at < json.limit() ? Byte.toUnsignedInt(json.get(at)) : END;
    }
}
