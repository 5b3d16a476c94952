package io.flotilla.system.interfaces;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Lists what the wire format, the JSON format and generated code take from a .proto file. */
final class Schemas {
    private final FileDescriptorProto file;
    private final List<String> lines = new ArrayList<>();

    private Schemas(FileDescriptorProto file) {
        this.file = file;
    }

    static List<String> describe(FileDescriptorProto file) {
        var schemas = new Schemas(file);
        schemas.lines.add(
                file.getName() + " " + file.getSyntax() + " " + file.getPackage() + options(file.getOptions()));
        file.getMessageTypeList().forEach(message -> schemas.addMessage(file.getPackage(), message));
        file.getEnumTypeList().forEach(type -> schemas.addEnum(file.getPackage(), type));
        file.getServiceList().forEach(schemas::addService);
        return schemas.lines;
    }

    /** Returns the full name. In most languages, a type that moves to another file needs another import. */
    private String declare(String kind, String scope, String name) {
        lines.add(scope + "." + name + " " + kind + " in " + file.getName());
        return scope + "." + name;
    }

    private void addMessage(String scope, DescriptorProto message) {
        String name = declare("message" + options(message.getOptions()), scope, message.getName());
        for (FieldDescriptorProto field : message.getFieldList()) {
            String label = "";
            if (field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED) {
                label = "repeated ";
            } else if (field.getProto3Optional()) {
                label = "optional ";
            } else if (field.hasOneofIndex()) {
                label = "oneof " + message.getOneofDecl(field.getOneofIndex()).getName() + " ";
            }
            String type = field.hasTypeName()
                    ? field.getTypeName()
                    : field.getType().name().replace("TYPE_", "").toLowerCase(Locale.ROOT);
            lines.add(name + "." + field.getName() + " = " + field.getNumber() + " " + label + type + " json="
                    + field.getJsonName() + options(field.getOptions()));
        }
        message.getReservedNameList().forEach(reserved -> lines.add(name + " reserves " + reserved));
        message.getReservedRangeList()
                .forEach(range -> lines.add(name + " reserves " + range.getStart() + " to " + (range.getEnd() - 1)));
        message.getNestedTypeList().forEach(nested -> addMessage(name, nested));
        message.getEnumTypeList().forEach(nested -> addEnum(name, nested));
    }

    private void addEnum(String scope, EnumDescriptorProto type) {
        String name = declare("enum", scope, type.getName());
        type.getValueList().forEach(value -> lines.add(name + "." + value.getName() + " = " + value.getNumber()));
        type.getReservedNameList().forEach(reserved -> lines.add(name + " reserves " + reserved));
        type.getReservedRangeList()
                .forEach(range -> lines.add(name + " reserves " + range.getStart() + " to " + range.getEnd()));
    }

    private void addService(ServiceDescriptorProto service) {
        String name = declare("service", file.getPackage(), service.getName());
        for (var rpc : service.getMethodList()) {
            String request = (rpc.getClientStreaming() ? "stream " : "") + rpc.getInputType();
            String response = (rpc.getServerStreaming() ? "stream " : "") + rpc.getOutputType();
            lines.add(name + "." + rpc.getName() + "(" + request + ") returns " + response + options(rpc.getOptions()));
        }
    }

    private static String options(Message options) {
        return options.getAllFields().entrySet().stream()
                .filter(option -> !option.getKey().getName().equals("deprecated"))
                .map(option -> " " + option.getKey().getName() + "=" + option.getValue())
                .collect(Collectors.joining());
    }
}
