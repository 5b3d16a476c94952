package io.flotilla.schema.api;

import java.util.List;

/** What a parsed schema of any format holds. Immutable and thread-safe. */
public abstract class AbstractSchema implements ParsedSchema {
    private final SchemaFormat format;
    private final List<Reference> references;
    private final String text;
    private final byte[] canonicalForm;

    protected AbstractSchema(SchemaFormat format, List<Reference> references, String text, byte[] canonicalForm) {
        this.format = format;
        this.references = List.copyOf(references);
        this.text = text;
        this.canonicalForm = canonicalForm;
    }

    @Override
    public final SchemaFormat format() {
        return format;
    }

    @Override
    public final List<Reference> references() {
        return references;
    }

    @Override
    public final String text() {
        return text;
    }

    @Override
    public final byte[] canonicalForm() {
        return canonicalForm.clone();
    }
}
