package io.flotilla.server.input;

import io.flotilla.model.error.FlotillaException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.NoSuchElementException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats exceptions and user input for error messages. */
public final class ErrorMessages {
    private static final int EXCERPT_CHARS_MAX = 300;
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ ]]");

    private ErrorMessages() {}

    /** Describes a failure without its class name, unless the class indicates a bug or there is no message. */
    public static String describe(Throwable failure) {
        Throwable cause = failure.getCause();
        String message = failure.getMessage();
        if (cause != null && (message == null || message.equals(cause.toString()))) {
            return describe(cause);
        } else if (cause != null && failure instanceof UncheckedIOException) {
            return message + ": " + describe(cause);
        } else if (failure instanceof FlotillaException known) {
            return known.error().code() + ": " + known.error().message();
        } else if (failure instanceof FileSystemException file) {
            return file.getFile() + ": " + reason(file);
        } else if (failure instanceof CharacterCodingException) {
            return "the input is not valid UTF-8";
        } else if (failure instanceof NumberFormatException) {
            return "invalid number: " + String.valueOf(message).replace("For input string: ", "");
        } else if (failure instanceof InterruptedException) {
            return "interrupted";
        } else if (failure instanceof TimeoutException && message == null) {
            return "timed out";
        }
        return message == null || isBug(failure) ? "internal error: " + failure : message;
    }

    private static boolean isBug(Throwable failure) {
        return failure instanceof Error
                || failure instanceof NullPointerException
                || failure instanceof ClassCastException
                || failure instanceof IndexOutOfBoundsException
                || failure instanceof NoSuchElementException;
    }

    /** The JDK reports the common errno values by exception class only. */
    static String reason(FileSystemException failure) {
        if (failure instanceof NoSuchFileException) {
            return "there is no such file or directory";
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied";
        } else if (failure instanceof NotDirectoryException) {
            return "not a directory";
        } else if (failure instanceof FileAlreadyExistsException) {
            return "a file of that name already exists";
        }
        return failure.getReason() == null ? "the file operation failed" : failure.getReason();
    }

    /** Truncates user input and escapes its control and invisible characters, so that it prints on one line. */
    public static String excerpt(String input) {
        return escape(input.length() > EXCERPT_CHARS_MAX ? input.substring(0, EXCERPT_CHARS_MAX) + "..." : input);
    }

    /** Replaces each control or invisible character, line breaks included, with its Unicode escape. */
    public static String escape(String text) {
        return INVISIBLE
                .matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(
                        "\\u%04X".formatted(match.group().codePointAt(0))));
    }
}
