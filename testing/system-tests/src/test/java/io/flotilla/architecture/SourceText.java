package io.flotilla.architecture;

import java.net.URI;
import javax.tools.SimpleJavaFileObject;

/** An in-memory Java source file. Immutable. */
final class SourceText extends SimpleJavaFileObject {
    private final String text;

    /** @param path the absolute path that the file would have */
    SourceText(String path, String text) {
        super(URI.create("text://" + path), Kind.SOURCE);
        this.text = text;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return text;
    }
}
