package io.flotilla.schema.avro;

import com.fasterxml.jackson.core.io.NumberOutput;
import io.flotilla.model.filter.Field;
import io.flotilla.model.filter.FieldValue;
import io.flotilla.model.filter.Fields;
import io.flotilla.schema.api.ScaledDecimal;
import io.flotilla.schema.api.SchemaLimits;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Finds the fields that a filter names in one Avro value, and passes over the others. */
final class AvroFields {
    private final AvroInput in;
    private final Fields fields;
    private final int valuesMax;
    private int values;

    private AvroFields(ByteBuffer payload, Fields fields) {
        this.in = new AvroInput(payload);
        this.fields = fields;
        this.valuesMax = SchemaLimits.filterWorkMax(payload.remaining());
    }

    /** Returns the number of values that it has visited. */
    static int read(Schema root, ByteBuffer payload, Fields fields) {
        var reader = new AvroFields(payload, fields);
        try {
            if (AvroInput.lacksLength(root)) {
                fields.set(fields.root(), reader.bytes(root, reader.in.skip(payload.remaining())));
            } else {
                reader.value(root, fields.root(), 0);
            }
            reader.in.checkEnd();
            return reader.values;
        } catch (Mismatch e) {
            throw e.toException(root);
        }
    }

    /** @param field null if the filter names neither the value nor a part of it */
    private void value(Schema type, @Nullable Field field, int depth) throws Mismatch {
        if (++values > valuesMax) {
            throw new Mismatch("the record has more than the limit of " + valuesMax + " values for its size");
        }
        switch (type.getType()) {
            case UNION -> union(type.getTypes().get(in.branch(type)), field, depth);
            case RECORD -> record(type, field, AvroInput.deeper(depth));
            case ARRAY -> blocks(type.getElementType(), false, field, AvroInput.deeper(depth));
            case MAP -> blocks(type.getValueType(), true, field, AvroInput.deeper(depth));
            default -> {
                if (field == null) {
                    skipScalar(type);
                } else {
                    fields.set(field, scalar(type));
                }
            }
        }
    }

    /**
     * A path leads straight into the branch, or through the branch's full name. Neither depends on the union's other
     * branches. If the branch has a field of its own name, that field counts.
     */
    private void union(Schema branch, @Nullable Field field, int depth) throws Mismatch {
        Field named = field == null ? null : field.child(branch.getFullName());
        if (named != null) {
            int start = in.position;
            value(branch, named, depth);
            in.position = start;
        }
        value(branch, field, depth);
    }

    private void record(Schema type, @Nullable Field field, int depth) throws Mismatch {
        List<Schema.Field> members = type.getFields();
        if (field != null) {
            fields.set(field, isScaledDecimal(type) ? peekScaledDecimal() : FieldValue.CONTAINER);
        }
        for (int i = 0; i < members.size(); i++) {
            Schema.Field member = members.get(i);
            try {
                if (field != null) {
                    aliases(type, member, field, depth);
                }
                value(member.schema(), field == null ? null : field.child(member.name()), depth);
            } catch (Mismatch e) {
                throw e.inField(member.name());
            }
        }
    }

    /** A renamed field keeps its old name for filters, unless another field has taken it. */
    private void aliases(Schema record, Schema.Field member, Field field, int depth) throws Mismatch {
        for (String alias : member.aliases()) {
            Field named = field.child(alias);
            if (named != null && record.getField(alias) == null) {
                int start = in.position;
                value(member.schema(), named, depth);
                in.position = start;
            }
        }
    }

    static boolean isScaledDecimal(Schema record) {
        List<Schema.Field> members = record.getFields();
        return members.size() == 2
                && ScaledDecimal.hasName(record.getFullName())
                && members.get(0).schema().getType() == Schema.Type.INT
                && members.get(1).schema().getType() == Schema.Type.BYTES;
    }

    private FieldValue peekScaledDecimal() throws Mismatch {
        int start = in.position;
        long scale = in.varint();
        byte[] unscaled = Arrays.copyOfRange(in.bytes, in.skip(in.varint()), in.position);
        in.position = start;
        return ScaledDecimal.of(scale, unscaled);
    }

    private void blocks(Schema item, boolean isMap, @Nullable Field field, int depth) throws Mismatch {
        if (field != null) {
            fields.set(field, FieldValue.CONTAINER);
        }
        long index = 0;
        for (long count = in.blockCount(); count != 0; count = in.blockCount()) {
            for (long left = count; left > 0; left--, index++) {
                int keyStart = isMap ? in.skip(in.varint()) : 0;
                Field named = field == null ? null : isMap ? field.child(since(keyStart)) : field.element(index);
                value(item, named, depth);
            }
        }
    }

    private void skipScalar(Schema type) throws Mismatch {
        switch (type.getType()) {
            case BOOLEAN -> in.readBoolean();
            case INT, LONG -> in.integer(type);
            case ENUM -> in.symbol(type);
            case FLOAT -> in.skip(Float.BYTES);
            case DOUBLE -> in.skip(Double.BYTES);
            case STRING, BYTES -> in.skip(in.varint());
            case FIXED -> in.skip(type.getFixedSize());
            default -> {}
        }
    }

    private @Nullable FieldValue scalar(Schema type) throws Mismatch {
        return switch (type.getType()) {
            case BOOLEAN -> FieldValue.string(Boolean.toString(in.readBoolean()));
            case INT, LONG -> integer(ConnectTimes.of(type), in.integer(type));
            case ENUM -> FieldValue.string(in.symbol(type));
            case FLOAT -> {
                float value = in.readFloat();
                yield FieldValue.real(NumberOutput.toString(value, true), value);
            }
            case DOUBLE -> {
                double value = in.readDouble();
                yield FieldValue.real(NumberOutput.toString(value, true), value);
            }
            case STRING -> {
                ByteBuffer text = since(in.skip(in.varint()));
                yield ConnectTimes.isZoned(type) ? FieldValue.time(text) : FieldValue.string(text);
            }
            case BYTES -> bytes(type, in.skip(in.varint()));
            case FIXED -> bytes(type, in.skip(type.getFixedSize()));
            default -> null;
        };
    }

    private static FieldValue integer(@Nullable LogicalType logical, long value) {
        String time = logical == null ? null : LogicalValues.formatTime(logical, value);
        return time == null ? FieldValue.number(Long.toString(value)) : FieldValue.time(time, value);
    }

    /** Those from {@code start} to the position. */
    private FieldValue bytes(Schema type, int start) throws Mismatch {
        LogicalType logical = type.getLogicalType();
        if (logical == null) {
            return FieldValue.binary(since(start));
        }
        String text = LogicalValues.formatBytes(logical, in.bytes, start, in.position - start);
        return logical instanceof LogicalTypes.Decimal ? FieldValue.number(text) : FieldValue.string(text);
    }

    private ByteBuffer since(int start) {
        return ByteBuffer.wrap(in.bytes, start, in.position - start);
    }
}
