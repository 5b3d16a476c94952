package io.flotilla.schema.protobuf;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import io.flotilla.schema.api.SchemaException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Converts the options of one file between names, as in text, and numbers, as in a descriptor. For one thread. */
final class Options {
    private final ExtensionRegistry registry = ExtensionRegistry.newInstance();
    private final HeapBudget budget = new HeapBudget("the schema's options");
    private final long messageBytesMax;

    Options(FileDescriptor file) {
        List<Descriptor> types = new ArrayList<>(List.of(UninterpretedOption.getDescriptor()));
        for (FileDescriptor visible : Linker.withImports(file)) {
            List<FieldDescriptor> extensions = new ArrayList<>(visible.getExtensions());
            for (Descriptor message : Linker.messages(visible)) {
                types.add(message);
                extensions.addAll(message.getExtensions());
            }
            for (FieldDescriptor extension : extensions) {
                if (extension.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                    registry.add(extension, DynamicMessage.getDefaultInstance(extension.getMessageType()));
                } else {
                    registry.add(extension);
                }
            }
        }
        messageBytesMax = HeapBudget.messageBytes(HeapBudget.widest(types));
    }

    static FieldDescriptor uninterpreted(MessageOrBuilder options) {
        return options.getDescriptorForType().findFieldByName("uninterpreted_option");
    }

    /** Replaces the options that {@link TextParser} left uninterpreted in a declaration with this full name. */
    void interpret(Message.Builder declaration, String fullName) {
        FieldDescriptor field = declaration.getDescriptorForType().findFieldByName("options");
        if (!declaration.hasField(field)) {
            return;
        }
        Message source = (Message) declaration.getField(field);
        Message.Builder target = source.toBuilder().clearField(uninterpreted(source));
        for (Object each : (List<?>) source.getField(uninterpreted(source))) {
            UninterpretedOption option = (UninterpretedOption) each;
            StringBuilder text = new StringBuilder();
            for (UninterpretedOption.NamePart part : option.getNameList()) {
                String name = part.getNamePart();
                text.append(text.isEmpty() ? "" : " { ");
                text.append(part.getIsExtension() ? "[" + resolve(name, fullName) + "]" : name);
            }
            text.append(": ").append(option.getAggregateValue()).append(" }".repeat(option.getNameCount() - 1));
            budget.charge(messageBytesMax
                    * text.chars().filter(c -> c == '{' || c == '<').count());
            try {
                Message.Builder parsed = DynamicMessage.newBuilder(source.getDescriptorForType());
                TextFormat.merge(text, registry, parsed);
                target.mergeFrom(parsed.buildPartial().toByteString());
            } catch (IOException e) {
                throw new SchemaException(fullName + ": invalid option "
                        + option.getName(0).getNamePart() + ": "
                        + String.valueOf(e.getMessage()).replaceAll("\\d+:\\d+:\\s*", ""));
            }
        }
        declaration.setField(field, target.buildPartial());
    }

    /** Searches from the innermost scope outwards. */
    private String resolve(String name, String fullName) {
        String scope = name.startsWith(".") ? "" : fullName;
        while (true) {
            String candidate = scope.isEmpty() ? name.substring(name.startsWith(".") ? 1 : 0) : scope + "." + name;
            if (registry.findImmutableExtensionByName(candidate) != null) {
                return candidate;
            }
            Linker.check(!scope.isEmpty(), fullName, "option (" + name + ") is unknown; import the file that has it");
            scope = scope.substring(0, Math.max(0, scope.lastIndexOf('.')));
        }
    }

    /** The options with their extensions as fields. Those that no import declares stay unknown fields. */
    Message withExtensions(Message options) {
        if (options.getUnknownFields().asMap().isEmpty()) {
            return options;
        }
        Descriptor type = options.getDescriptorForType();
        try {
            budget.scan(type, options.toByteString().newCodedInput(), registry, 0);
            return DynamicMessage.newBuilder(type)
                    .mergeFrom(options.toByteString(), registry)
                    .buildPartial();
        } catch (InvalidProtocolBufferException e) {
            throw new SchemaException("an option is invalid: " + e.getMessage());
        }
    }
}
