package io.flotilla.sim.schema;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.Schema;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * An Avro record of a few primitive fields, with the resolution rules of Avro's specification. It shares no code with
 * the product's parser or compatibility check.
 */
record RecordSchema(List<Field> fields) {
    private static final List<String> NAMES = List.of("a", "b", "c", "d");
    private static final List<String> TYPES = List.of("int", "long", "string");

    record Field(String name, String type, boolean hasDefault) {
        @Override
        public String toString() {
            return name + ":" + type + (hasDefault ? "?" : "");
        }
    }

    /** Sparse, so that two schemas are often compatible with a third, but not with each other. */
    static RecordSchema drawn(Random random) {
        return new RecordSchema(NAMES.stream()
                .filter(name -> random.nextInt(5) < 2)
                .map(name -> new Field(name, TYPES.get(random.nextInt(TYPES.size())), random.nextInt(6) > 0))
                .toList());
    }

    static RecordSchema of(Schema schema) {
        var json = Struct.newBuilder();
        try {
            JsonFormat.parser().merge(schema.getText(), json);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("not JSON: " + schema.getText(), e);
        }
        return new RecordSchema(json.getFieldsOrThrow("fields").getListValue().getValuesList().stream()
                .map(Value::getStructValue)
                .map(field -> {
                    Value type = field.getFieldsOrThrow("type");
                    return new Field(
                            field.getFieldsOrThrow("name").getStringValue(),
                            type.getStructValue()
                                    .getFieldsOrDefault("type", type)
                                    .getStringValue(),
                            field.containsFields("default"));
                })
                .toList());
    }

    /** One of the schema's many spellings. */
    Schema spelled(Random random) {
        List<String> texts = new ArrayList<>();
        for (Field field : fields) {
            String type = (random.nextBoolean() ? "'type':'%s'" : "'type':{'type':'%s'}").formatted(field.type());
            List<String> members = new ArrayList<>(List.of("'name':'" + field.name() + "'", type));
            if (field.hasDefault()) {
                members.add(field.type().equals("string") ? "'default':''" : "'default':0");
            }
            texts.add(object(members, random));
        }
        String name = random.nextBoolean() ? "'name':'sim.R'" : "'namespace':'sim','name':'R'";
        String text = object(List.of("'type':'record'", name, "'fields':" + texts), random);
        return Schema.newBuilder().setText(text.replace('\'', '"')).build();
    }

    private static String object(List<String> members, Random random) {
        List<String> shuffled = new ArrayList<>(members);
        Collections.shuffle(shuffled, random);
        return shuffled.stream().collect(Collectors.joining(",", "{", "}"));
    }

    /** Whether the level admits this schema after the versions, which are in ascending order. */
    boolean mayFollow(List<RecordSchema> versions, Compatibility level) {
        String name = level.name();
        boolean backward = name.contains("BACKWARD") || name.contains("FULL");
        boolean forward = name.contains("FORWARD") || name.contains("FULL");
        return versions.stream()
                .skip(name.endsWith("TRANSITIVE") ? 0 : Math.max(0, versions.size() - 1))
                .allMatch(old -> (!backward || reads(old)) && (!forward || old.reads(this)));
    }

    private boolean reads(RecordSchema writer) {
        return fields.stream()
                .allMatch(read -> writer.fields.stream()
                        .filter(written -> written.name().equals(read.name()))
                        .findFirst()
                        .map(written -> written.type().equals(read.type())
                                || (written.type().equals("int") && read.type().equals("long")))
                        .orElse(read.hasDefault()));
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
