package io.flotilla.cli.security;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.server.input.TextFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads a new password. No message quotes it. */
final class Passwords {
    static final int CHARS_MAX = 1_024;

    private static final int MEBIBYTES_MAX = 1;
    private static final int LINE_BYTES_MAX = MEBIBYTES_MAX << 20;

    private Passwords() {}

    /** @param file - for standard input; null to prompt on the console */
    static String read(@Nullable Path file) throws IOException, CommandFailure {
        if (file == null) {
            return prompt();
        }
        return file.toString().equals("-") ? readLine(System.in) : firstLine(TextFile.read(file, MEBIBYTES_MAX));
    }

    /** Returns at the end of the line, because a terminal or a pipe may stay open. */
    static String readLine(InputStream in) throws IOException, CommandFailure {
        var line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0 && next != '\n' && line.size() < LINE_BYTES_MAX; next = in.read()) {
            line.write(next);
        }
        return firstLine(
                TextFile.read(new ByteArrayInputStream(line.toByteArray()), Path.of("standard input"), MEBIBYTES_MAX));
    }

    private static String firstLine(TextFile content) throws IOException, CommandFailure {
        return checked(content.verbatimText().lines().findFirst().orElse(""));
    }

    private static String prompt() throws CommandFailure {
        Console console = System.console();
        if (console == null) {
            throw new CommandFailure(
                    "there is no console to ask for the password; use --password-file FILE, or - for standard input");
        }
        char[] typed = console.readPassword("Password: ");
        String password = checked(typed == null ? "" : new String(typed));
        if (!Arrays.equals(typed, console.readPassword("Repeat the password: "))) {
            throw new CommandFailure("the passwords differ");
        }
        return password;
    }

    private static String checked(String password) throws CommandFailure {
        if (password.isEmpty() || password.length() > CHARS_MAX) {
            throw new CommandFailure("the password is " + (password.isEmpty() ? "empty" : "too long") + "; use 1 to "
                    + CHARS_MAX + " characters on the first line");
        }
        return password;
    }
}
