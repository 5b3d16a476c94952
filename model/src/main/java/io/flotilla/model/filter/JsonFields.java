package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Finds fields in JSON (RFC 8259) in one pass, without recursion. It also accepts NaN and Infinity, as Python writes
 * them. It copies only names and wanted strings that have escapes. Each call has an instance of its own.
 */
final class JsonFields {
    /** A value that is nested deeper is unreadable. */
    static final int DEPTH_MAX = 1_000;

    private static final ByteBuffer BYTE_ORDER_MARK = Operands.utf8("\uFEFF");
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final String REPLACEMENT_CHARACTER = "\uFFFD";
    private static final int END = -1;
    private static final Field NO_FIELDS = new Field(0, null);

    private final ByteBuffer json;
    private final @Nullable FieldValue[] found;
    private int at;

    /** The number of open objects and arrays. */
    private int depth;

    /** By depth, whether the open container is an array. */
    private final BitSet arrays = new BitSet();

    /** The innermost open container that the filter names, and its depth. */
    private Field parent;

    private int parentDepth;

    /** By operand, how many elements of an open array have begun. */
    private final int[] elements;

    /** Whether the last string has an escape. */
    private boolean hasEscape;

    /** Takes every member; null unless an index is being built. */
    private JsonIndex.@Nullable Builder indexed;

    private JsonFields(ByteBuffer json, Field root, @Nullable FieldValue[] found) {
        this.json = json;
        this.found = found;
        this.elements = new int[found.length];
        this.parent = root;
        this.at = start(json);
    }

    /**
     * Sets the root and each field below it, by operand. Returns null, or else what is wrong with the JSON; the fields
     * are then incomplete.
     */
    static @Nullable String read(ByteBuffer json, Field root, @Nullable FieldValue[] found) {
        var reader = new JsonFields(json, root, found);
        if (reader.document(root)) {
            return null;
        }
        return reader.depth > DEPTH_MAX
                ? "the JSON is nested more than " + DEPTH_MAX + " levels deep"
                : "the JSON is malformed";
    }

    /** As {@link #read}, but visits only the members that may be wanted. The index is that of this JSON. */
    static void read(ByteBuffer json, JsonIndex index, Field root, @Nullable FieldValue[] found) {
        var reader = new JsonFields(json, root, found);
        reader.value(root);
        for (int i = 0; i < index.size(); i++) {
            int memberDepth = index.depth(i);
            while (reader.depth > memberDepth) {
                reader.close();
            }
            if (memberDepth == reader.parentDepth && reader.parent.mayHaveChild(index.nameHash(i))) {
                reader.at = json.position() + index.position(i);
                reader.member();
                if (reader.parentDepth > memberDepth && reader.readsElements()) {
                    reader.members(memberDepth);
                }
            }
        }
    }

    /** Whether the innermost container, which the filter names, is an array with wanted elements. No index has them. */
    private boolean readsElements() {
        return arrays.get(depth) && parent.hasChildren();
    }

    /** Adds all members, and returns whether the JSON is valid and they fit. */
    static boolean index(ByteBuffer json, JsonIndex.Builder target) {
        var reader = new JsonFields(json, NO_FIELDS, new FieldValue[0]);
        reader.indexed = target;
        return reader.document(null);
    }

    private boolean document(@Nullable Field root) {
        return value(root) && members(0) && nextToken() == END;
    }

    static boolean startsAsObject(ByteBuffer json) {
        int first = start(json);
        return first < json.limit() && json.get(first) == '{';
    }

    /** The position after any byte order mark and white space. */
    private static int start(ByteBuffer json) {
        int at = json.position();
        if (json.remaining() >= 3 && json.get(at) < 0 && json.slice(at, 3).equals(BYTE_ORDER_MARK)) {
            at += 3;
        }
        while (at < json.limit() && isSpace(json.get(at))) {
            at++;
        }
        return at;
    }

    private static boolean isSpace(int next) {
        return next == ' ' || next == '\n' || next == '\r' || next == '\t';
    }

    private boolean isContainer(Field field) {
        FieldValue value = found[field.operand];
        return value != null && value.isContainer();
    }

    private void clearBelow(Field field) {
        for (Field child : field.children().values()) {
            if (isContainer(child)) {
                clearBelow(child);
            }
            found[child.operand] = null;
        }
    }

    /**
     * Consumes the container that has just been opened at this depth. This and the following methods return whether
     * what they consume is valid.
     */
    private boolean members(int outerDepth) {
        boolean isFirst = true;
        while (depth > outerDepth) {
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
        return value(depth == parentDepth ? parent.element(elements[parent.operand]++) : null);
    }

    private boolean member() {
        int start = nextToken() == '"' ? at : END;
        if (start == END || !string()) {
            return false;
        } else if (indexed != null && !indexed.add(start - json.position(), depth, content(start))) {
            return false;
        }
        Field field = depth == parentDepth ? parent.child(content(start)) : null;
        return acceptToken(':') && value(field);
    }

    /** Of an object or array, consumes only the opening bracket. */
    private boolean value(@Nullable Field field) {
        int first = nextToken();
        int start = at;
        if (field != null && isContainer(field)) {
            clearBelow(field); // the last of several equal names counts
        }
        if (first == '{' || first == '[') {
            at++;
            depth++;
            arrays.set(depth, first == '[');
            if (field != null) {
                found[field.operand] = FieldValue.JSON_CONTAINER;
                elements[field.operand] = 0;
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
            case 'N' -> accept("NaN");
            default -> number();
        };
        if (valid && field != null) {
            found[field.operand] = switch (first) {
                case 'n' -> null;
                case '"' -> FieldValue.untyped(content(start));
                case 't', 'f' -> FieldValue.string(json.slice(start, at - start));
                default -> FieldValue.jsonNumber(json.slice(start, at - start));
            };
        }
        return valid;
    }

    private boolean number() {
        accept('-');
        if (accept("Infinity")) {
            return true;
        } else if (!(accept('0') || digits()) || (accept('.') && !digits())) {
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
        while (isSpace(next)) {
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
