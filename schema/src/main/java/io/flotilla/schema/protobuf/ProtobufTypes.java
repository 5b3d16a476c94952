package io.flotilla.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.DeclaredType.Kind;
import io.flotilla.schema.api.ScaledDecimal;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Declares what {@link ProtobufFields} reads from the messages of a file. */
final class ProtobufTypes {
    private ProtobufTypes() {}

    /**
     * A record can be any of the messages. But one that is the type of a field rarely is, unless it is the first, so it
     * has no name here: a change of its fields then breaks only the paths that lead through that field.
     */
    static List<DeclaredType> roots(FileDescriptor file) {
        List<Descriptor> messages = Linker.messages(file);
        Set<Descriptor> parts = messages.stream()
                .flatMap(message -> message.getFields().stream())
                .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                .map(FieldDescriptor::getMessageType)
                .filter(type -> type.getContainingType() != null || type.getIndex() > 0)
                .collect(Collectors.toSet());
        return messages.stream()
                .filter(message -> !message.getOptions().getMapEntry())
                .map(message -> message(message, parts.contains(message) ? "" : message.getFullName()))
                .toList();
    }

    private static DeclaredType single(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case MESSAGE ->
                message(field.getMessageType(), field.getMessageType().getFullName());
            case ENUM -> new EnumType(field.getEnumType());
            case INT, LONG, FLOAT, DOUBLE -> new Scalar(Kind.NUMBER);
            case BOOLEAN -> new Scalar(Kind.BOOLEAN);
            case STRING -> new Scalar(Kind.TEXT);
            case BYTE_STRING -> new Scalar(Kind.BYTES);
        };
    }

    private static DeclaredType message(Descriptor type, String name) {
        if (!type.getFile().getPackage().equals("google.protobuf")) {
            return new MessageType(type, name);
        }
        return new Scalar(
                switch (type.getName()) {
                    case "Timestamp" -> Kind.TIME;
                    case "BoolValue" -> Kind.BOOLEAN;
                    case "Duration" -> Kind.DURATION;
                    case "BytesValue" -> Kind.BYTES;
                    case "StringValue", "FieldMask" -> Kind.TEXT;
                    case "Int32Value", "Int64Value", "UInt32Value", "UInt64Value", "FloatValue", "DoubleValue" ->
                        Kind.NUMBER;
                    default -> Kind.ANY;
                });
    }

    private record MessageType(Descriptor definition, String name) implements DeclaredType {
        @Override
        public Set<Kind> kinds() {
            String type = definition.getFullName();
            if (ScaledDecimal.hasName(type) || type.equals("google.type.Decimal")) {
                return Set.of(Kind.NUMBER);
            }
            return Set.of(type.equals("google.type.Date") ? Kind.TIME : Kind.CONTAINER);
        }

        @Override
        public String unit() {
            return kinds().contains(Kind.TIME) ? DATE : "";
        }

        @Override
        public List<DeclaredType> member(String name) {
            FieldDescriptor field = ProtobufFields.find(definition, name);
            return field == null ? List.of() : List.of(field.isRepeated() ? new Repeated(field) : single(field));
        }

        @Override
        public Collection<String> memberNames() {
            return definition.getFields().stream().map(FieldDescriptor::getName).toList();
        }
    }

    private record Repeated(FieldDescriptor definition) implements DeclaredType {
        @Override
        public Set<Kind> kinds() {
            return Set.of(Kind.CONTAINER);
        }

        @Override
        public List<DeclaredType> member(String name) {
            if (definition.isMapField()) {
                return List.of(single(definition.getMessageType().findFieldByNumber(2)));
            }
            return DeclaredType.isIndex(name) ? List.of(single(definition)) : List.of();
        }
    }

    private record EnumType(EnumDescriptor definition) implements DeclaredType {
        @Override
        public Set<Kind> kinds() {
            return Set.of(Kind.SYMBOL);
        }

        /** A value is read as the first symbol with its number, and never as an alias. */
        @Override
        public Collection<String> symbols() {
            return definition.getValues().stream()
                    .map(value -> definition.findValueByNumber(value.getNumber()))
                    .map(EnumValueDescriptor::getName)
                    .toList();
        }
    }

    private record Scalar(Kind definition) implements DeclaredType {
        @Override
        public Set<Kind> kinds() {
            return Set.of(definition);
        }

        @Override
        public boolean isOpen() {
            return definition == Kind.ANY;
        }
    }
}
