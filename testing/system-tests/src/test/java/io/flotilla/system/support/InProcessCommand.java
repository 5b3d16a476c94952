package io.flotilla.system.support;

import io.flotilla.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;

/** The result of a flotilla command that ran in this process. */
public record InProcessCommand(int code, String output) {
    public static InProcessCommand run(String command, String broker, String... arguments) {
        var output = new StringWriter();
        int code = Main.commandLine(command)
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(Stream.concat(Stream.of(command, "--bootstrap-server", broker), Stream.of(arguments))
                        .toArray(String[]::new));
        return new InProcessCommand(code, output.toString());
    }
}
