package io.flotilla.cli.security;

import io.flotilla.cli.common.CommandFailure;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads a new password. No message quotes it. */
final class Passwords {
    static final int CHARS_MAX = 1_024;

    private static final int BYTE_ORDER_MARK = 0xFEFF;

    private Passwords() {}

    /** @param file - for standard input; null to prompt on the console */
    static String read(@Nullable Path file) throws IOException, CommandFailure {
        if (file == null) {
            return prompt();
        }
        if (file.toString().equals("-")) {
            return firstLine(System.in);
        }
        if (Files.isDirectory(file)) {
            throw new CommandFailure("--password-file " + file + " is a directory");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return firstLine(in);
        }
    }

    static String firstLine(InputStream in) throws IOException, CommandFailure {
        Reader reader = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
        StringBuilder line = new StringBuilder();
        try {
            int next = reader.read();
            if (next == BYTE_ORDER_MARK) {
                next = reader.read();
            }
            while (next >= 0 && next != '\n' && next != '\r' && line.length() <= CHARS_MAX) {
                line.append((char) next);
                next = reader.read();
            }
        } catch (CharacterCodingException e) {
            throw new CommandFailure("--password-file is not UTF-8 text; convert it");
        }
        return checked(line.toString());
    }

    @SuppressWarnings("SystemConsoleNull") // Console.isTerminal needs JDK 22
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
