package io.flotilla.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Resolves a file's imports, type names and options. */
final class Linker {
    static final int FIELD_NUMBER_MAX = (1 << 29) - 1;
    static final String NO_EDITIONS = "editions are not supported; use syntax = \"proto3\" or \"proto2\"";
    static final String NO_GROUPS = "groups are not supported; use a nested message";

    /**
     * A schema does not know under which name others import it, so a descriptor is named after its content.
     *
     * @param imports as the schema names them, in the order of the file's dependencies
     */
    record Linked(FileDescriptor file, List<String> imports) {}

    private final Options options;

    private Linker(FileDescriptor draft) {
        options = new Options(draft);
    }

    static Linked compile(String text, List<Reference> references) {
        return compile(TextParser.parse(text).file(), references);
    }

    static Linked compile(FileDescriptorProto.Builder proto, List<Reference> references) {
        Linked draft = link(proto, references);
        new Linker(draft.file()).resolve(proto, draft.file());
        FileDescriptor file = build(proto, draft.file().getDependencies());
        Validator.validate(file);
        return new Linked(file, draft.imports());
    }

    /** Renames the file and its dependencies. */
    static Linked link(FileDescriptorProto.Builder proto, List<Reference> references) {
        List<String> imports = List.copyOf(proto.getDependencyList());
        check(new HashSet<>(imports).size() == imports.size(), "import", "a file is imported twice; remove one");
        List<FileDescriptor> files =
                imports.stream().map(name -> find(name, references)).toList();
        proto.clearDependency();
        files.forEach(file -> proto.addDependency(file.getName()));
        checkNames(proto.getPackage(), proto.getMessageTypeList());
        proto.setName(UUID.nameUUIDFromBytes(proto.build().toByteArray()).toString());
        return new Linked(build(proto, files), imports);
    }

    /** Every declaration holds its full name, so a long one would multiply. */
    private static void checkNames(String scope, List<DescriptorProto> messages) {
        check(
                scope.getBytes(UTF_8).length <= SourceScanner.NAME_CHARS_MAX,
                "a message",
                "its full name exceeds the limit of " + SourceScanner.NAME_CHARS_MAX + " characters");
        messages.forEach(message -> checkNames(scope + "." + message.getName(), message.getNestedTypeList()));
    }

    /** Options and the JSON mapping need the library's own google/protobuf files, so no reference replaces those. */
    private static FileDescriptor find(String name, List<Reference> references) {
        FileDescriptor builtIn = BuiltInImports.find(name);
        for (Reference reference : references) {
            if (reference.name().equals(name) && (builtIn == null || !name.startsWith("google/protobuf/"))) {
                return ((ProtobufSchema) reference.schema()).file();
            }
        }
        if (builtIn == null) {
            throw new SchemaException("import \"" + name
                    + "\" is not found; register that file, and add a reference with this name to the schema");
        }
        return builtIn;
    }

    private static FileDescriptor build(FileDescriptorProto.Builder proto, List<FileDescriptor> imports) {
        try {
            return FileDescriptor.buildFrom(proto.build(), imports.toArray(FileDescriptor[]::new));
        } catch (DescriptorValidationException e) {
            throw new SchemaException(e.getProblemSymbolName() + ": " + e.getDescription());
        }
    }

    private void resolve(FileDescriptorProto.Builder proto, FileDescriptor file) {
        options.interpret(proto, file.getPackage());
        file.getMessageTypes().forEach(type -> resolve(proto.getMessageTypeBuilder(type.getIndex()), type));
        file.getEnumTypes().forEach(type -> resolve(proto.getEnumTypeBuilder(type.getIndex()), type));
        file.getExtensions().forEach(field -> resolve(proto.getExtensionBuilder(field.getIndex()), field));
        for (var service : file.getServices()) {
            var builder = proto.getServiceBuilder(service.getIndex());
            options.interpret(builder, service.getFullName());
            for (var method : service.getMethods()) {
                options.interpret(
                        builder.getMethodBuilder(method.getIndex())
                                .setInputType("." + method.getInputType().getFullName())
                                .setOutputType("." + method.getOutputType().getFullName()),
                        method.getFullName());
            }
        }
    }

    private void resolve(DescriptorProto.Builder proto, Descriptor message) {
        options.interpret(proto, message.getFullName());
        message.getNestedTypes().forEach(type -> resolve(proto.getNestedTypeBuilder(type.getIndex()), type));
        message.getEnumTypes().forEach(type -> resolve(proto.getEnumTypeBuilder(type.getIndex()), type));
        message.getFields().forEach(field -> resolve(proto.getFieldBuilder(field.getIndex()), field));
        message.getExtensions().forEach(field -> resolve(proto.getExtensionBuilder(field.getIndex()), field));
        proto.getOneofDeclBuilderList().forEach(oneof -> options.interpret(oneof, message.getFullName()));
    }

    private void resolve(EnumDescriptorProto.Builder proto, EnumDescriptor type) {
        options.interpret(proto, type.getFullName());
        proto.getValueBuilderList().forEach(value -> options.interpret(value, type.getFullName()));
    }

    private void resolve(FieldDescriptorProto.Builder proto, FieldDescriptor field) {
        options.interpret(proto, field.getFullName());
        if (proto.hasTypeName()) {
            proto.setType(field.getType().toProto()).setTypeName(ProtoPrinter.typeName(field));
        } else if (proto.hasDefaultValue()
                && field.getJavaType() != FieldDescriptor.JavaType.STRING
                && field.getJavaType() != FieldDescriptor.JavaType.BYTE_STRING) {
            proto.setDefaultValue(ProtoPrinter.constant(field, field.getDefaultValue()));
        }
        if (field.isExtension()) {
            proto.setExtendee("." + field.getContainingType().getFullName());
        }
    }

    /** The file, and all that it imports, directly or not. */
    static Set<FileDescriptor> withImports(FileDescriptor file) {
        List<FileDescriptor> queue = new ArrayList<>(List.of(file));
        Set<FileDescriptor> files = new LinkedHashSet<>();
        for (int i = 0; i < queue.size(); i++) {
            if (files.add(queue.get(i))) {
                queue.addAll(queue.get(i).getDependencies());
            }
        }
        return files;
    }

    /** All messages of the file, the nested ones last. */
    static List<Descriptor> messages(FileDescriptor file) {
        List<Descriptor> messages = new ArrayList<>(file.getMessageTypes());
        for (int i = 0; i < messages.size(); i++) {
            messages.addAll(messages.get(i).getNestedTypes());
        }
        return messages;
    }

    static void check(boolean condition, String path, String problem) {
        if (!condition) {
            throw new SchemaException(path.isEmpty() ? problem : path + ": " + problem);
        }
    }
}
