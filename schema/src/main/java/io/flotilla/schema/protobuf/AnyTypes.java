package io.flotilla.schema.protobuf;

import com.google.protobuf.Any;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.TypeRegistry;
import java.util.Set;

/**
 * The messages that an Any can hold: those of a schema and its imports.
 *
 * @param count 0 unless the schema imports Any
 * @param widest the one that takes the most heap
 */
record AnyTypes(TypeRegistry registry, int count, Descriptor widest) {
    static final String ANY = "google.protobuf.Any";

    static AnyTypes of(FileDescriptor schema) {
        Set<FileDescriptor> files = Linker.withImports(schema);
        if (!files.contains(Any.getDescriptor().getFile())) {
            return new AnyTypes(TypeRegistry.getEmptyTypeRegistry(), 0, Any.getDescriptor());
        }
        var messages =
                files.stream().flatMap(file -> Linker.messages(file).stream()).toList();
        return new AnyTypes(
                TypeRegistry.newBuilder().add(messages).build(), messages.size(), HeapBudget.widest(messages));
    }
}
