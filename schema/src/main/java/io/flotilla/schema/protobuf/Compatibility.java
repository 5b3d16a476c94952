package io.flotilla.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/** Finds what a reader's messages lose or misread of a writer's. Messages match by name, and fields by number. */
final class Compatibility {
    private static final String NEW_NUMBER = "undo the change, or reserve the number and add a field with a new one";

    private record Pair(Descriptor reader, Descriptor writer, String path) {}

    private final List<Incompatibility> found = new ArrayList<>();
    private final Queue<Pair> pending = new ArrayDeque<>();
    private final Set<List<Descriptor>> seen = new HashSet<>();

    private Compatibility() {}

    static List<Incompatibility> check(FileDescriptor reader, FileDescriptor writer) {
        if (!reader.getPackage().equals(writer.getPackage())) {
            return List.of(new Incompatibility(
                    "package",
                    "the reader has '" + reader.getPackage() + "', and the writer '" + writer.getPackage() + "'",
                    "keep the package, or use a new subject"));
        }
        Compatibility check = new Compatibility();
        Map<String, Descriptor> readable = new HashMap<>();
        Linker.messages(reader).forEach(message -> readable.put(message.getFullName(), message));
        int prefix = writer.getPackage().isEmpty() ? 0 : writer.getPackage().length() + 1;
        for (Descriptor written : Linker.messages(writer)) {
            if (written.getOptions().getMapEntry()) {
                continue;
            }
            String path = written.getFullName().substring(prefix);
            Descriptor read = readable.get(written.getFullName());
            if (read == null) {
                check.report(path, "the reader lacks this message of the writer", "keep the message in both");
            } else {
                check.follow(read, written, path);
            }
        }
        while (!check.pending.isEmpty()) {
            check.compare(check.pending.remove());
        }
        return List.copyOf(check.found);
    }

    private void follow(Descriptor reader, Descriptor writer, String path) {
        if (!reader.equals(writer) && seen.add(List.of(reader, writer))) {
            pending.add(new Pair(reader, writer, path.length() > 200 ? writer.getName() : path));
        }
    }

    private void compare(Pair pair) {
        for (FieldDescriptor read : pair.reader().getFields()) {
            FieldDescriptor written = pair.writer().findFieldByNumber(read.getNumber());
            String path = pair.path() + "." + read.getName();
            if (read.isRequired() && (written == null || !written.isRequired())) {
                report(path, "the reader requires this field, and the writer may omit it", "make it optional");
            } else if (written != null) {
                compare(read, written, path);
            }
        }
        for (FieldDescriptor written : pair.writer().getFields()) {
            if (pair.reader().findFieldByNumber(written.getNumber()) != null) {
                continue;
            }
            String path = pair.path() + "." + written.getName();
            OneofDescriptor oneof = written.getRealContainingOneof();
            if (written.isRequired()) {
                report(path, "the writer requires this field, and the reader lacks it", "keep the field in both");
            } else if (oneof != null && hasOneof(pair.reader(), oneof)) {
                report(
                        path,
                        "the reader lacks this member of oneof " + oneof.getName() + ", and would see it as unset",
                        "keep the field in both, marked as deprecated if it is unused");
            }
        }
        pair.reader().getRealOneofs().forEach(oneof -> compare(oneof, pair));
    }

    private static boolean hasOneof(Descriptor reader, OneofDescriptor written) {
        return reader.getRealOneofs().stream().anyMatch(oneof -> oneof.getName().equals(written.getName()));
    }

    /** A reader keeps one member of a oneof, so the writer must be unable to set two. */
    private void compare(OneofDescriptor oneof, Pair pair) {
        FieldDescriptor first = null;
        for (FieldDescriptor read : oneof.getFields()) {
            FieldDescriptor written = pair.writer().findFieldByNumber(read.getNumber());
            if (written == null) {
                continue;
            } else if (first == null) {
                first = written;
            } else if (written.getContainingOneof() == null
                    || !written.getContainingOneof().equals(first.getContainingOneof())) {
                report(
                        pair.path() + "." + read.getName(),
                        "the writer can set it together with " + first.getName() + ", but the reader has both in oneof "
                                + oneof.getName(),
                        "move at most one existing field into a new oneof");
            }
        }
    }

    private void compare(FieldDescriptor read, FieldDescriptor written, String path) {
        boolean messages = read.getJavaType() == JavaType.MESSAGE && written.getJavaType() == JavaType.MESSAGE;
        if (!encoding(read).equals(encoding(written)) && !(messages && (read.isMapField() || written.isMapField()))) {
            report(
                    path,
                    "field " + read.getNumber() + " is " + describe(read) + " in the reader, and " + describe(written)
                            + " in the writer",
                    NEW_NUMBER);
        } else if (read.isRepeated() != written.isRepeated()
                && read.getLiteType().isPackable()) {
            report(
                    path,
                    "field " + read.getNumber() + " is repeated only in the "
                            + (read.isRepeated() ? "reader" : "writer") + ", and lists of numbers may be packed",
                    NEW_NUMBER);
        } else if (messages) {
            follow(read.getMessageType(), written.getMessageType(), path);
        }
    }

    /** Equal for the types that Protobuf's guide to updating a message calls interchangeable. */
    private static String encoding(FieldDescriptor field) {
        return switch (field.getType()) {
            case INT32, UINT32, INT64, UINT64, BOOL, ENUM -> "int64";
            case SINT32, SINT64 -> "sint64";
            case FIXED32, SFIXED32 -> "fixed32";
            case FIXED64, SFIXED64 -> "fixed64";
            case STRING, BYTES -> "bytes";
            case FLOAT, DOUBLE, MESSAGE, GROUP -> ProtoPrinter.typeName(field);
        };
    }

    private static String describe(FieldDescriptor field) {
        return field.isMapField() ? "a map" : ProtoPrinter.typeName(field).replaceFirst("^\\.", "");
    }

    private void report(String path, String problem, String remedy) {
        if (found.size() < SchemaLimits.INCOMPATIBILITIES_MAX) {
            found.add(new Incompatibility(path, problem, remedy));
        }
    }
}
