package io.flotilla.model.filter;

import io.flotilla.model.filter.Condition.Truth;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

record TestRecord(ByteBuffer key, ByteBuffer value, List<RecordHeader> headers) implements FilterInput {
    static TestRecord of(String key, String value, String... headerNamesAndValues) {
        List<RecordHeader> headers = new ArrayList<>();
        for (int i = 0; i < headerNamesAndValues.length; i += 2) {
            headers.add(new RecordHeader(headerNamesAndValues[i], bytes(headerNamesAndValues[i + 1])));
        }
        return new TestRecord(bytes(key), bytes(value), headers);
    }

    static TestRecord withHeaders(String... namesAndValues) {
        return of(null, null, namesAndValues);
    }

    static TestRecord withValue(String value) {
        return of(null, value);
    }

    private static ByteBuffer bytes(String text) {
        return text == null ? null : Operands.utf8(text);
    }

    @Override
    public void forEachHeader(HeaderVisitor visitor) {
        headers.forEach(header -> visitor.visit(bytes(header.key()), header.value()));
    }

    Verdict verdict(String filter) {
        return RecordFilter.parse(filter).test(this);
    }

    Truth test(String filter) {
        return test(RecordFilter.parse(filter), RecordFilter.parse("NOT (" + filter + ")"));
    }

    /** A condition is unknown if neither it nor its negation matches. */
    Truth test(RecordFilter filter, RecordFilter negation) {
        boolean matches = filter.test(this).isSelected();
        boolean negationMatches = negation.test(this).isSelected();
        if (matches && negationMatches) {
            throw new AssertionError(filter + " and its negation both match");
        }
        return matches || negationMatches ? Truth.of(matches) : Truth.UNKNOWN;
    }
}
