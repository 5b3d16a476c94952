package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Numbers the parts of a record that one filter names. Only its parser changes it. */
final class Operands {
    static final int KEY = 0;
    static final int VALUE = 1;

    private enum Source {
        KEY,
        VALUE,
        HEADERS,
        FIELDS
    }

    /** By operand. */
    private final List<Source> sources = new ArrayList<>(List.of(Source.KEY, Source.VALUE));

    private final Map<ByteBuffer, Integer> headers = new LinkedHashMap<>();
    private final JsonFields.Field root = new JsonFields.Field(VALUE, null);

    int header(String name) {
        return headers.computeIfAbsent(utf8(name), bytes -> add(Source.HEADERS));
    }

    /** @param path at least one name */
    int field(List<String> path) {
        JsonFields.Field field = root;
        for (String name : path) {
            JsonFields.Field parent = field;
            field = parent.children()
                    .computeIfAbsent(utf8(name), bytes -> new JsonFields.Field(add(Source.FIELDS), parent));
        }
        return field.operand();
    }

    private int add(Source source) {
        sources.add(source);
        return sources.size() - 1;
    }

    static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    boolean hasFields() {
        return !root.children().isEmpty();
    }

    Values of(FilterInput record) {
        return new Values(record);
    }

    /** The operands of one record. Each source is read at its first use, in one pass for all its operands. */
    final class Values {
        private final FilterInput record;
        private final @Nullable ByteBuffer[] texts = new ByteBuffer[sources.size()];

        /** A bit for each source. */
        private int sourcesRead;

        /** The last number, which IN and BETWEEN need several times. */
        private int numberOperand = -1;

        private @Nullable Decimal number;

        private Values(FilterInput record) {
            this.record = record;
        }

        boolean isNull(int operand) {
            return read(operand) == null;
        }

        /** Null also for a JSON object or array. */
        @Nullable
        ByteBuffer text(int operand) {
            ByteBuffer text = read(operand);
            return JsonFields.isContainer(text) ? null : text;
        }

        @Nullable
        Decimal number(int operand) {
            if (numberOperand != operand) {
                ByteBuffer text = text(operand);
                number = text == null ? null : Decimal.parse(text);
                numberOperand = operand;
            }
            return number;
        }

        private @Nullable ByteBuffer read(int operand) {
            Source source = sources.get(operand);
            if ((sourcesRead & (1 << source.ordinal())) == 0) {
                sourcesRead |= 1 << source.ordinal();
                switch (source) {
                    case KEY -> texts[KEY] = record.key();
                    case VALUE -> texts[VALUE] = record.value();
                    case HEADERS -> record.forEachHeader(this::onHeader);
                    case FIELDS -> JsonFields.read(record.valueJson(), root, texts);
                }
            }
            return texts[operand];
        }

        private void onHeader(ByteBuffer name, @Nullable ByteBuffer value) {
            Integer operand = headers.get(name);
            if (operand != null) {
                texts[operand] = value;
            }
        }
    }
}
