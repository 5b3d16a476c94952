package io.flotilla.model.error;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The operating system's errors that a node acts on. The JDK exposes no error number, only the C library's text, which
 * is in the language of the process. A node adds those translations when it starts. Thread-safe, if one thread at a
 * time adds.
 */
@SuppressWarnings("ImmutableEnumChecker") // the C library's locale also belongs to the whole process
public enum Errno {
    ENOSPC("No space left on device"),
    EDQUOT("Disk quota exceeded", "quota exceeded"),
    EMFILE("Too many open files", "No file descriptors available"),
    ENFILE("Too many open files in system"),
    ECONNREFUSED("Connection refused");

    private final String glibcText;
    private volatile List<Pattern> texts;

    /** @param otherTexts those of other C libraries */
    Errno(String glibcText, String... otherTexts) {
        this.glibcText = glibcText;
        this.texts = Stream.concat(Stream.of(glibcText), Stream.of(otherTexts))
                .map(Errno::pattern)
                .toList();
    }

    /** The JDK and Netty may append an address or an operation. */
    private static Pattern pattern(String text) {
        return Pattern.compile(Pattern.quote(text) + "($|[):]| \\()", Pattern.CASE_INSENSITIVE);
    }

    /** The key in glibc's message catalogs. */
    public String glibcText() {
        return glibcText;
    }

    /** Ignores a text without letters: an ASCII locale turns every Chinese one into question marks. */
    public void addTranslation(String text) {
        List<Pattern> known = texts;
        if (text.chars().anyMatch(Character::isLetter) && !isIn(text)) {
            texts = Stream.concat(known.stream(), Stream.of(pattern(text))).toList();
        }
    }

    /** Whether the exception itself, not one of its causes, reports this error. */
    public boolean matches(Throwable failure) {
        return failure instanceof IOException && isIn(String.valueOf(failure.getMessage()));
    }

    private boolean isIn(String message) {
        return texts.stream().anyMatch(text -> text.matcher(message).find());
    }
}
