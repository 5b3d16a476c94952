package io.flotilla.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version and commit that Maven recorded when it built this jar. */
public final class BuildInfo {
    private static final String UNKNOWN = "unknown";

    private BuildInfo() {}

    /** For example "0.3.0 (commit 1a2b3c4d5e)". The commit is unknown if the sources were not a git checkout. */
    public static String describe() {
        return version() + " (commit " + commit() + ")";
    }

    static String version() {
        return property("version").replace("-SNAPSHOT", "");
    }

    static String commit() {
        return property("commit");
    }

    private static String property(String name) {
        Properties build = new Properties();
        try (InputStream file = BuildInfo.class.getResourceAsStream("build.properties")) {
            if (file != null) {
                build.load(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String value = build.getProperty(name, "");
        return value.isEmpty() ? UNKNOWN : value;
    }
}
