package io.flotilla.schema.protobuf;

import static io.flotilla.schema.protobuf.Linker.check;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The rules of protoc that neither Wire's parser nor the descriptors of protobuf-java enforce. */
final class Validator {
    private static final Set<JavaType> MAP_KEYS =
            Set.of(JavaType.INT, JavaType.LONG, JavaType.BOOLEAN, JavaType.STRING);

    private Validator() {}

    static void validate(FileDescriptor file) {
        for (String part : file.getPackage().split("\\.", -1)) {
            check(file.getPackage().isEmpty() || part.matches("[A-Za-z_]\\w*"), file.getPackage(), "invalid package");
        }
        file.getEnumTypes().forEach(Validator::validate);
        file.getExtensions().forEach(Validator::validate);
        for (Descriptor message : Linker.messages(file)) {
            validate(message);
            message.getEnumTypes().forEach(Validator::validate);
            message.getExtensions().forEach(Validator::validate);
        }
    }

    private static void validate(Descriptor message) {
        message.toProto().getReservedRangeList().forEach(r -> checkRange(message, r.getStart(), r.getEnd()));
        message.toProto().getExtensionRangeList().forEach(r -> checkRange(message, r.getStart(), r.getEnd()));
        Set<String> reserved = new HashSet<>(message.toProto().getReservedNameList());
        for (FieldDescriptor field : message.getFields()) {
            validate(field);
            check(
                    !reserved.contains(field.getName())
                            && !message.isReservedNumber(field.getNumber())
                            && !message.isExtensionNumber(field.getNumber()),
                    field.getFullName(),
                    "its name or its number " + field.getNumber() + " is reserved; choose another");
        }
        check(
                message.getNestedTypes().stream()
                                .filter(type -> type.getOptions().getMapEntry())
                                .count()
                        == message.getFields().stream()
                                .filter(FieldDescriptor::isMapField)
                                .count(),
                message.getFullName(),
                "each map entry must belong to one map field; declare it as map<KEY, VALUE>");
        if (message.getOptions().getMapEntry()) {
            List<FieldDescriptor> fields = message.getFields();
            check(
                    message.getContainingType() != null
                            && message.getNestedTypes().isEmpty()
                            && message.getEnumTypes().isEmpty()
                            && fields.size() == 2
                            && isEntryField(fields.get(0), "key", 1)
                            && isEntryField(fields.get(1), "value", 2)
                            && MAP_KEYS.contains(fields.get(0).getJavaType()),
                    message.getFullName(),
                    "a map needs a key that is an integer, a bool or a string, and a value");
        }
    }

    private static boolean isEntryField(FieldDescriptor field, String name, int number) {
        return field.getName().equals(name) && field.getNumber() == number && !field.isRepeated();
    }

    private static void checkRange(Descriptor message, int start, int end) {
        check(
                start > 0 && start < end && end - 1 <= Linker.FIELD_NUMBER_MAX,
                message.getFullName(),
                "invalid range of field numbers, " + start + " to " + (end - 1));
    }

    private static void validate(FieldDescriptor field) {
        String path = field.getFullName();
        int number = field.getNumber();
        check(
                number <= Linker.FIELD_NUMBER_MAX && (number < 19_000 || number > 19_999),
                path,
                "number " + number + " is not allowed; use 1 to 18999, or 20000 to " + Linker.FIELD_NUMBER_MAX);
        check(
                !isProto3(field.getFile()) || !(field.isRequired() || field.hasDefaultValue()),
                path,
                "proto3 has no required fields and no default values");
        if (field.getJavaType() == JavaType.MESSAGE
                && field.getMessageType().getOptions().getMapEntry()) {
            Descriptor entry = field.getMessageType();
            check(
                    field.isRepeated()
                            && !field.isExtension()
                            && field.getContainingType().equals(entry.getContainingType())
                            && entry.getName().equals(TextParser.entryName(field.getName())),
                    path,
                    "its type is the entry of another map; declare it as map<KEY, VALUE>");
        }
    }

    private static void validate(EnumDescriptor type) {
        check(
                !isProto3(type.getFile()) || type.getValues().get(0).getNumber() == 0,
                type.getFullName(),
                "the first value of an enum must be 0 in proto3");
        Set<Integer> numbers = new HashSet<>();
        Set<String> reserved = new HashSet<>(type.toProto().getReservedNameList());
        for (EnumValueDescriptor value : type.getValues()) {
            check(
                    numbers.add(value.getNumber()) || type.getOptions().getAllowAlias(),
                    value.getFullName(),
                    "number " + value.getNumber() + " is taken; choose another, or set option allow_alias = true");
            check(
                    !reserved.contains(value.getName()) && !type.isReservedNumber(value.getNumber()),
                    value.getFullName(),
                    "its name or its number " + value.getNumber() + " is reserved; choose another");
        }
    }

    static boolean isProto3(FileDescriptor file) {
        return file.toProto().getSyntax().equals("proto3");
    }
}
