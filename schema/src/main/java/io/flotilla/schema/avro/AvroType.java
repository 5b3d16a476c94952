package io.flotilla.schema.avro;

import io.flotilla.model.filter.DeclaredType;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;

/** Declares what {@link AvroFields} reads from the values of a type. */
record AvroType(Schema definition) implements DeclaredType {
    /** A union stands for its branches, and also has them as members. */
    static List<DeclaredType> of(Schema type) {
        return Stream.concat(Stream.of(type), type.isUnion() ? type.getTypes().stream() : Stream.empty())
                .<DeclaredType>map(AvroType::new)
                .toList();
    }

    @Override
    public Set<Kind> kinds() {
        LogicalType logical = definition.getLogicalType();
        return switch (definition.getType()) {
            case NULL, UNION -> Set.of();
            case BOOLEAN -> Set.of(Kind.BOOLEAN);
            case INT, LONG -> Set.of(integerKind());
            case FLOAT, DOUBLE -> Set.of(Kind.NUMBER);
            case STRING -> Set.of(ConnectTimes.isZoned(definition) ? Kind.TIME : Kind.TEXT);
            case ENUM -> Set.of(Kind.SYMBOL);
            case BYTES, FIXED ->
                Set.of(
                        logical == null
                                ? Kind.BYTES
                                : logical instanceof LogicalTypes.Decimal ? Kind.NUMBER : Kind.TEXT);
            case RECORD -> Set.of(AvroFields.isScaledDecimal(definition) ? Kind.NUMBER : Kind.CONTAINER);
            case ARRAY, MAP -> Set.of(Kind.CONTAINER);
        };
    }

    private Kind integerKind() {
        LogicalType time = ConnectTimes.of(definition);
        return time == null ? Kind.NUMBER : time.getName().startsWith("time-") ? Kind.TIME_OF_DAY : Kind.COUNTED_TIME;
    }

    @Override
    public String unit() {
        boolean isInteger = definition.getType() == Schema.Type.INT || definition.getType() == Schema.Type.LONG;
        LogicalType time = isInteger ? ConnectTimes.of(definition) : null;
        return time == null ? "" : time.getName().replace("local-", "");
    }

    @Override
    public List<DeclaredType> member(String name) {
        return switch (definition.getType()) {
            case RECORD -> field(name);
            case ARRAY -> DeclaredType.isIndex(name) ? of(definition.getElementType()) : List.of();
            case MAP -> of(definition.getValueType());
            case UNION -> {
                Integer branch = definition.getIndexNamed(name);
                yield branch == null ? List.of() : of(definition.getTypes().get(branch));
            }
            default -> List.of();
        };
    }

    private List<DeclaredType> field(String name) {
        Schema.Field named = definition.getField(name);
        return named != null
                ? of(named.schema())
                : definition.getFields().stream()
                        .filter(field -> field.aliases().contains(name))
                        .flatMap(field -> of(field.schema()).stream())
                        .toList();
    }

    @Override
    public Collection<String> memberNames() {
        return isRecord()
                ? definition.getFields().stream().map(Schema.Field::name).toList()
                : List.of();
    }

    @Override
    public String name() {
        return isRecord() ? definition.getFullName() : "";
    }

    @Override
    public Collection<String> symbols() {
        return definition.getType() == Schema.Type.ENUM ? definition.getEnumSymbols() : List.of();
    }

    private boolean isRecord() {
        return definition.getType() == Schema.Type.RECORD;
    }

    /** By identity, since the definition's own methods visit all that it contains. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean equals(Object other) {
        return other instanceof AvroType type && type.definition == definition;
    }

    @Override
    public int hashCode() {
        return System.identityHashCode(definition);
    }
}
