package io.flotilla.schema.avro;

import java.util.List;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;

/**
 * Which branches of one union decode as {@code {"type": value}}, because the encoder could take their plain JSON for
 * another branch. The encoder tries these wrappers before the plain forms. Immutable.
 */
final class UnionWrapping {
    private final boolean[] wrapped;

    /** Whether a branch could take "NaN" or "Infinity" for its own text. */
    final boolean hasText;

    /** The union's records must have their fields. */
    UnionWrapping(Schema union) {
        List<Schema> branches = union.getTypes();
        long texts = branches.stream().filter(UnionWrapping::isText).count();
        long objects = branches.stream().filter(UnionWrapping::isObject).count();
        List<Schema> numbers =
                branches.stream().filter(UnionWrapping::takesNumbers).toList();
        boolean numbersChange = numbers.size() > 1
                && (numbers.stream().anyMatch(type -> type.getLogicalType() != null)
                        || numbers.stream().filter(UnionWrapping::isReal).count() > 1);
        hasText = texts > 0;
        wrapped = new boolean[branches.size()];
        for (int i = 0; i < wrapped.length; i++) {
            Schema type = branches.get(i);
            wrapped[i] = (texts > 1 && isText(type))
                    || (numbersChange && takesNumbers(type))
                    || (isObject(type) && (objects > 1 || ((texts > 1 || numbersChange) && mimics(type, union))));
        }
    }

    boolean wraps(int branch) {
        return wrapped[branch];
    }

    static boolean isReal(Schema type) {
        return type.getType() == Schema.Type.FLOAT || type.getType() == Schema.Type.DOUBLE;
    }

    /** Whether a value of a record or map can look like the wrapper of another branch. */
    private static boolean mimics(Schema type, Schema union) {
        return type.getType() == Schema.Type.MAP
                || (type.getFields().size() == 1
                        && union.getIndexNamed(type.getFields().get(0).name()) != null);
    }

    private static boolean isObject(Schema type) {
        return type.getType() == Schema.Type.RECORD || type.getType() == Schema.Type.MAP;
    }

    private static boolean isText(Schema type) {
        return switch (type.getType()) {
            case STRING, ENUM, BYTES, FIXED -> true;
            default -> type.getLogicalType() != null;
        };
    }

    private static boolean takesNumbers(Schema type) {
        return switch (type.getType()) {
            case INT, LONG, FLOAT, DOUBLE -> true;
            default -> type.getLogicalType() instanceof LogicalTypes.Decimal;
        };
    }
}
