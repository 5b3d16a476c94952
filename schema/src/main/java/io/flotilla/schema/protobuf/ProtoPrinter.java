package io.flotilla.schema.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.protobuf.Linker.Linked;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Prints a descriptor as .proto text. The canonical form is such a text, and ids are derived from it: <b>no change may
 * alter the output</b>. For that reason no value is formatted by a library.
 */
final class ProtoPrinter {
    private static final int CHARS_MAX = 4 * SchemaLimits.TEXT_BYTES_MAX;

    private final StringBuilder out = new StringBuilder();
    private final Options options;
    private final Layout layout;
    private int depth;

    /** Where nested messages stand. */
    enum Layout {
        /** Between the map fields, as they do between the entries, so that their indexes stay. */
        CANONICAL,
        /** Above the fields, so that no entry counts towards their indexes. */
        MESSAGES_FIRST,
        /** Above the fields, with an empty message in the place of each entry that counts towards an index. */
        PLACEHOLDERS
    }

    private ProtoPrinter(Linked schema, Layout layout) {
        this.options = new Options(schema.file());
        this.layout = layout;
        file(schema.file(), schema.imports());
    }

    static String text(Linked schema, Layout layout) {
        return new ProtoPrinter(schema, layout).out.toString();
    }

    /** The nested types up to the last that is no map entry. */
    static List<Descriptor> indexedTypes(Descriptor message) {
        return message.getNestedTypes().reversed().stream()
                .dropWhile(type -> type.getOptions().getMapEntry())
                .toList()
                .reversed();
    }

    private void file(FileDescriptor file, List<String> imports) {
        line("syntax = \"" + (Validator.isProto3(file) ? "proto3" : "proto2") + "\";");
        if (!file.getPackage().isEmpty()) {
            line("package " + file.getPackage() + ";");
        }
        Map<String, String> modifiers = new TreeMap<>();
        imports.forEach(name -> modifiers.put(name, ""));
        file.toProto().getWeakDependencyList().forEach(index -> modifiers.put(imports.get(index), "weak "));
        file.toProto().getPublicDependencyList().forEach(index -> modifiers.put(imports.get(index), "public "));
        modifiers.forEach((name, modifier) -> line("import " + modifier + quote(name) + ";"));
        optionLines(file.toProto().getOptions());
        file.getMessageTypes().forEach(this::message);
        file.getEnumTypes().forEach(this::enumType);
        file.getExtensions().forEach(this::extension);
        file.getServices().forEach(this::service);
    }

    private void message(Descriptor message) {
        open("message " + message.getName(), message.toProto().getOptions());
        List<Descriptor> nested = message.getNestedTypes();
        int printed = 0;
        if (layout != Layout.CANONICAL) {
            indexedTypes(message).forEach(this::messageOrPlaceholder);
            printed = nested.size();
        }
        for (FieldDescriptor field : message.getFields()) {
            if (field.isMapField() && layout == Layout.CANONICAL) {
                while (!nested.get(printed).getOptions().getMapEntry()) {
                    message(nested.get(printed++));
                }
                printed++; // the field stands for an entry, which need not be its own
            }
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof == null) {
                field(field);
            } else if (oneof.getField(0).equals(field)) {
                open("oneof " + oneof.getName(), oneof.toProto().getOptions());
                oneof.getFields().forEach(this::field);
                close();
            }
        }
        nested.subList(printed, nested.size()).forEach(this::message);
        message.getEnumTypes().forEach(this::enumType);
        message.getExtensions().forEach(this::extension);
        var proto = message.toProto();
        int max = Linker.FIELD_NUMBER_MAX;
        proto.getExtensionRangeList().forEach(range -> range("extensions ", range.getStart(), range.getEnd() - 1, max));
        proto.getReservedRangeList().forEach(range -> range("reserved ", range.getStart(), range.getEnd() - 1, max));
        proto.getReservedNameList().forEach(name -> line("reserved " + quote(name) + ";"));
        close();
    }

    private void messageOrPlaceholder(Descriptor type) {
        if (!type.getOptions().getMapEntry()) {
            message(type);
        } else if (layout == Layout.PLACEHOLDERS) {
            line("message " + type.getName() + TextParser.PLACEHOLDER + " {} // takes a map entry's message index");
        }
    }

    private void field(FieldDescriptor field) {
        Linker.check(field.getType() != FieldDescriptor.Type.GROUP, field.getFullName(), Linker.NO_GROUPS);
        String type = typeName(field);
        if (field.isMapField()) {
            List<FieldDescriptor> entry = field.getMessageType().getFields();
            type = "map<" + typeName(entry.get(0)) + ", " + typeName(entry.get(1)) + ">";
        } else if (field.isRepeated() || field.isRequired()) {
            type = (field.isRepeated() ? "repeated " : "required ") + type;
        } else if (field.getRealContainingOneof() == null
                && (field.toProto().getProto3Optional() || !Validator.isProto3(field.getFile()))) {
            type = "optional " + type;
        }
        List<String> settings = new ArrayList<>();
        if (field.hasDefaultValue()) {
            settings.add("default = " + constant(field, field.getDefaultValue()));
        }
        String jsonName = field.toProto().getJsonName();
        if (!jsonName.isEmpty() && !jsonName.equals(TextParser.jsonName(field.getName()))) {
            settings.add("json_name = " + quote(jsonName));
        }
        settings.addAll(settings(field.toProto().getOptions()));
        line(type + " " + field.getName() + " = " + field.getNumber() + bracketed(settings) + ";");
    }

    static String typeName(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case MESSAGE -> "." + field.getMessageType().getFullName();
            case ENUM -> "." + field.getEnumType().getFullName();
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    }

    private void extension(FieldDescriptor field) {
        line("extend ." + field.getContainingType().getFullName() + " {");
        depth++;
        field(field);
        close();
    }

    private void enumType(EnumDescriptor type) {
        open("enum " + type.getName(), type.toProto().getOptions());
        for (EnumValueDescriptor value : type.getValues()) {
            line(value.getName() + " = " + value.getNumber()
                    + bracketed(settings(value.toProto().getOptions())) + ";");
        }
        var proto = type.toProto();
        proto.getReservedRangeList().forEach(r -> range("reserved ", r.getStart(), r.getEnd(), Integer.MAX_VALUE));
        proto.getReservedNameList().forEach(name -> line("reserved " + quote(name) + ";"));
        close();
    }

    private void service(ServiceDescriptor service) {
        open("service " + service.getName(), service.toProto().getOptions());
        for (MethodDescriptor method : service.getMethods()) {
            open(
                    "rpc " + method.getName() + (method.isClientStreaming() ? "(stream ." : "(.")
                            + method.getInputType().getFullName()
                            + (method.isServerStreaming() ? ") returns (stream ." : ") returns (.")
                            + method.getOutputType().getFullName() + ")",
                    method.toProto().getOptions());
            close();
        }
        close();
    }

    private void range(String keyword, int first, int last, int max) {
        line(keyword + first + (first == last ? "" : " to " + (last == max ? "max" : last)) + ";");
    }

    private void open(String head, Message declared) {
        line(head + " {");
        depth++;
        optionLines(declared);
    }

    private void close() {
        depth--;
        line("}");
    }

    private void line(String line) {
        checkLength(out.length() + line.length());
        out.append("  ".repeat(depth)).append(line).append('\n');
    }

    private static void checkLength(int chars) {
        if (chars > CHARS_MAX) {
            throw new SchemaException("with full type names, the schema exceeds the limit of " + CHARS_MAX
                    + " bytes; move some of its types to referenced schemas");
        }
    }

    private void optionLines(Message declared) {
        settings(declared).forEach(setting -> line("option " + setting + ";"));
    }

    private static String bracketed(List<String> settings) {
        return settings.isEmpty() ? "" : " [" + String.join(", ", settings) + "]";
    }

    private List<String> settings(Message declared) {
        return members(options.withExtensions(declared), "(.%s)", " = ");
    }

    /** In the order of field numbers, with one member for each element of a list. */
    private static List<String> members(Message message, String extensionFormat, String separator) {
        List<String> members = new ArrayList<>();
        List<FieldDescriptor> fields = new ArrayList<>(message.getAllFields().keySet());
        fields.sort(Comparator.comparingInt(FieldDescriptor::getNumber));
        int chars = 0;
        for (FieldDescriptor field : fields) {
            Object value = message.getField(field);
            if (!field.isRepeated() && !field.hasPresence() && value.equals(field.getDefaultValue())) {
                continue;
            }
            String name = field.isExtension() ? extensionFormat.formatted(field.getFullName()) : field.getName();
            int start = members.size();
            for (Object element : field.isRepeated() ? (List<?>) value : List.of(value)) {
                String member = name + separator + constant(field, element);
                chars += member.length();
                checkLength(chars);
                members.add(member);
            }
            if (field.isMapField()) {
                members.subList(start, members.size()).sort(null);
            }
        }
        return members;
    }

    static String constant(FieldDescriptor field, Object value) {
        return switch (field.getType()) {
            case MESSAGE, GROUP -> "{" + String.join(", ", members((Message) value, "[%s]", ": ")) + "}";
            case ENUM -> {
                EnumValueDescriptor constant = (EnumValueDescriptor) value;
                yield constant.getIndex() < 0 ? Integer.toString(constant.getNumber()) : constant.getName();
            }
            case STRING -> quote((String) value);
            case BYTES -> quote((ByteString) value);
            case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            case FLOAT, DOUBLE -> decimal(((Number) value).doubleValue(), value instanceof Float);
            default -> value.toString();
        };
    }

    /** The fewest digits that give the value back. {@link Double#toString} differs between JDKs. */
    private static String decimal(double value, boolean isFloat) {
        if (!Double.isFinite(value)) {
            return Double.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
        }
        for (int digits = 1; ; digits++) {
            BigDecimal rounded = new BigDecimal(value).round(new MathContext(digits, RoundingMode.HALF_EVEN));
            String text = Math.abs(rounded.scale()) < 20
                    ? rounded.toPlainString()
                    : rounded.unscaledValue() + "e" + -rounded.scale();
            if ((isFloat ? Float.parseFloat(text) : Double.parseDouble(text)) == value) {
                return text;
            }
        }
    }

    private static String quote(String text) {
        return quote(ByteString.copyFromUtf8(text));
    }

    static String quote(ByteString bytes) {
        StringBuilder quoted = new StringBuilder("\"");
        for (byte b : bytes.toByteArray()) {
            if (b < ' ' || b > '~') {
                appendOctal(quoted, b);
            } else {
                quoted.append(b == '"' || b == '\\' ? "\\" : "").append((char) b);
            }
        }
        return quoted.append('"').toString();
    }

    static void appendOctal(StringBuilder out, byte b) {
        out.append('\\').append((b >> 6) & 3).append((b >> 3) & 7).append(b & 7);
    }
}
