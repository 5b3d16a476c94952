package io.flotilla.cli;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Renders docs/reference/api.md from the proto module's descriptor set, which includes the comments. */
final class ApiReference {
    private static final Path DESCRIPTORS = Path.of("../proto/target/descriptors.binpb");
    private static final String PACKAGE = "flotilla.v1";

    private final StringBuilder page = new StringBuilder("""
            # API reference

            The gRPC package `flotilla.v1`, served on every broker's client listener.
            Start with the [gRPC guide](../develop/grpc.md).

            """);

    private ApiReference() {}

    static String render() throws IOException {
        List<FileDescriptorProto> files =
                FileDescriptorSet.parseFrom(Files.readAllBytes(DESCRIPTORS)).getFileList().stream()
                        .filter(file -> file.getPackage().equals(PACKAGE))
                        .sorted(Comparator.comparing((FileDescriptorProto file) ->
                                        !file.getName().endsWith("/stream.proto"))
                                .thenComparing(FileDescriptorProto::getName))
                        .toList();
        var reference = new ApiReference();
        files.stream()
                .flatMap(file -> file.getServiceList().stream())
                .forEach(service -> reference.page.append("- " + link(service.getName()) + "\n"));
        reference.page.append("- [Error codes](#error-codes)\n");
        files.forEach(reference::appendFile);
        return reference.page + ErrorReference.render();
    }

    /** Locations are in source order. A declaration's path is pairs of a field number and an index in that field. */
    private void appendFile(FileDescriptorProto file) {
        page.append("\n## " + file.getName() + "\n");
        for (var location : file.getSourceCodeInfo().getLocationList()) {
            Message parent = file;
            Object element = file;
            List<Integer> path = location.getPathList();
            if (path.size() % 2 != 0) {
                continue;
            }
            for (int i = 0; i < path.size() && element instanceof Message message; i += 2) {
                var field = message.getDescriptorForType().findFieldByNumber(path.get(i));
                parent = message;
                element = field.isRepeated() ? message.getRepeatedField(field, path.get(i + 1)) : null;
            }
            String comment = location.getLeadingComments() + location.getTrailingComments();
            appendElement(parent, element, comment.replace("\n ", "\n").strip());
        }
    }

    private void appendElement(Message parent, Object element, String comment) {
        if (element instanceof ServiceDescriptorProto service) {
            section(service.getName(), comment, "Method", "Request", "Response", "Description");
        } else if (element instanceof MethodDescriptorProto method) {
            row(
                    code(method.getName()),
                    (method.getClientStreaming() ? "stream " : "") + link(method.getInputType()),
                    (method.getServerStreaming() ? "stream " : "") + link(method.getOutputType()),
                    comment);
        } else if (element instanceof DescriptorProto message && message.getFieldCount() == 0) {
            section(message.getName(), (comment + " No fields.").strip());
        } else if (element instanceof DescriptorProto message) {
            section(message.getName(), comment, "Field", "Number", "Type", "Description");
        } else if (element instanceof OneofDescriptorProto oneof) {
            row(code(oneof.getName()), "", "oneof", comment);
        } else if (element instanceof FieldDescriptorProto field) {
            row(code(field.getName()), field.getNumber(), type((DescriptorProto) parent, field), comment);
        } else if (element instanceof EnumDescriptorProto type) {
            section(type.getName(), comment, "Value", "Number", "Description");
        } else if (element instanceof EnumValueDescriptorProto value) {
            row(code(value.getName()), value.getNumber(), comment);
        }
    }

    private static String type(DescriptorProto message, FieldDescriptorProto field) {
        for (DescriptorProto entry : message.getNestedTypeList()) {
            if (entry.getOptions().getMapEntry() && field.getTypeName().endsWith("." + entry.getName())) {
                return "map of " + type(entry, entry.getField(0)) + " to " + type(entry, entry.getField(1));
            }
        }
        String type = field.hasTypeName()
                ? link(field.getTypeName())
                : field.getType().name().replace("TYPE_", "").toLowerCase(Locale.ROOT);
        if (field.getProto3Optional()) {
            return "optional " + type;
        }
        if (field.hasOneofIndex()) {
            return type + ", in "
                    + code(message.getOneofDecl(field.getOneofIndex()).getName());
        }
        return field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED ? "repeated " + type : type;
    }

    private void section(String name, String comment, Object... columns) {
        page.append("\n### " + name + "\n").append(comment.isEmpty() ? "" : "\n" + comment + "\n");
        if (columns.length > 0) {
            page.append('\n');
            row(columns);
            page.append("|---".repeat(columns.length)).append("|\n");
        }
    }

    private void row(Object... cells) {
        for (Object cell : cells) {
            page.append("| " + cell.toString().replace('\n', ' ').replace("|", "\\|") + " ");
        }
        page.append("|\n");
    }

    /** Types of other packages get no link. */
    private static String link(String type) {
        String name = type.replace("." + PACKAGE + ".", "");
        return name.startsWith(".") ? name.substring(1) : "[" + name + "](#" + name.toLowerCase(Locale.ROOT) + ")";
    }

    private static String code(String name) {
        return "`" + name + "`";
    }
}
