package io.flotilla.system.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What runs a library. The two Pythons have the oldest and the newest grpcio. */
public enum Interpreter {
    DEBIAN_PYTHON("/usr/bin/python3"),
    CONDA_PYTHON(Repository.ROOT.resolve("target/python-grpcio/bin/python").toString()),
    NODE("node");

    static final String MANUAL = "docs/develop/libraries.md";

    final String command;

    Interpreter(String command) {
        this.command = command;
    }

    /** Skips the test if the libraries are not set up, except in CI. */
    public static void requireAll() {
        boolean ready =
                Files.exists(Path.of(CONDA_PYTHON.command)) && Files.exists(Repository.ROOT.resolve("sdk/node/dist"));
        assumeTrue(ready || System.getenv("CI") != null, "run scripts/dev/check-examples.sh first");
    }

    /** The first code block in this language after the heading. */
    public String snippet(String page, String heading) throws IOException {
        String language = this == NODE ? "js" : "python";
        Matcher block = Pattern.compile("(?s)# " + heading + "\n.*?```" + language + "\n(.*?)```")
                .matcher(Files.readString(Repository.ROOT.resolve(page)));
        assertThat(block.find()).as("%s has code under '%s'", page, heading).isTrue();
        return block.group(1);
    }

    /** Writes a program into the folder, and returns the command that runs it. */
    public String program(Path folder, String source) throws IOException {
        return command + " "
                + Files.writeString(Files.createTempFile(folder, "program", this == NODE ? ".mjs" : ".py"), source);
    }
}
