package io.flotilla.schema.avro;

import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.avro.Schema;

/** A value does not match its type. The path is collected as the stack unwinds, so a match does not pay for it. */
final class Mismatch extends Exception {
    private static final int PATH_CHARS_MAX = 300;

    private final Deque<String> path = new ArrayDeque<>(2);

    Mismatch(String problem) {
        super(problem, null, false, /* writableStackTrace= */ false);
    }

    Mismatch inField(String name) {
        path.addFirst("." + JsonReader.abbreviate(name));
        return this;
    }

    Mismatch inItem(long index) {
        path.addFirst("[" + index + "]");
        return this;
    }

    int depth() {
        return path.size();
    }

    SchemaException toException(Schema root) {
        return new SchemaException(shortenPath(rootName(root) + String.join("", path)) + ": " + getMessage());
    }

    static String rootName(Schema root) {
        return root.getType() == Schema.Type.RECORD ? root.getName() : "$";
    }

    /** Keeps the end of a long path, and leaves room in the message for the problem. */
    static String shortenPath(String path) {
        return path.length() <= PATH_CHARS_MAX ? path : "..." + path.substring(path.length() - PATH_CHARS_MAX);
    }

    /** Names a type briefly. {@code Schema.toString} prints all that the type contains. */
    static String describe(Schema type) {
        if (type.isUnion()) {
            var names =
                    type.getTypes().stream().limit(8).map(Mismatch::describe).toList();
            return "[" + String.join(", ", names) + (type.getTypes().size() > names.size() ? ", ...]" : "]");
        }
        String name = JsonReader.abbreviate(type.getName());
        return switch (type.getType()) {
            case RECORD, ENUM, FIXED -> type.getType().getName() + " " + name;
            default -> name;
        };
    }
}
