package io.flotilla.server.diagnostics;

import java.util.regex.Pattern;

/** Keeps a secret out of a bug report although it is not under a secret key. */
public final class Redaction {
    /** Two lines of a file that a stray backslash has joined; or a URL with a login or a query. */
    private static final Pattern MAY_BE_SECRET =
            Pattern.compile("(?i)(password|secret|jaas\\.config)\\s*[=:]|://[^,\\s]*[@?]");

    private Redaction() {}

    public static String of(String value) {
        return MAY_BE_SECRET.matcher(value).find() ? "[hidden]" : value;
    }
}
